using Swarm.Api.Wire;

namespace Swarm.EndToEnd;

/// <summary>A site and a published port at a floating address, whose holder is switched off.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class FloatingAddressTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const int Published = 18090;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        using var client = lab.Lab.Connect("m1");
        await client.UpdateProxyAsync(new ProxySpec { FloatingAddresses = [] }, LabFixture.Soon());
    }

    [Fact]
    public async Task Requests_are_answered_after_the_holder_is_switched_off()
    {
        var own = lab.Lab.Endpoints()[0].Address;
        var address = own[..own.LastIndexOf('.')] + ".250";
        using var client = lab.Lab.Connect("m1");
        await client.UpdateProxyAsync(new ProxySpec { FloatingAddresses = [address] }, LabFixture.Soon());

        // A client that does not know the field keeps the address.
        await client.UpdateProxyAsync(new ProxySpec(), LabFixture.Soon());
        var holder = await lab.UntilAsync("one node holds the address", async () =>
            (await client.ProxyAsync(LabFixture.Soon())).Floating is [{ Holders: [var one], Standbys.Count: 4 }] ? one : null
        );
        var home = holder == "w1" ? "w2" : "w1";
        string[] create = ["service", "create", "--detach", "--name=site", $"--constraint=node.hostname=={home}", $"-p={Published}:80"];
        string[] fronts = [.. lab.Lab.Endpoints().Select(one => one.Address), address];
        var label = "--label=swarm.http=" + string.Join(',', fronts.Select(front => "http://" + front));
        await lab.DockerOkAsync("m1", [.. create, label, "--stop-signal=KILL", "busybox", "httpd", "-f", "-h", "/etc"]);

        // The bridge of the lab is no node, so it finds the holder only through announcements.
        using var visitor = new NodeRequests($"/run/netns/swarm-{lab.Name}-fabric") { Limit = TimeSpan.FromSeconds(20) };
        foreach (var node in fronts)
        {
            await lab.UntilAsync($"the site responds at {node}", async () =>
                await Record.ExceptionAsync(() => BothAsync(node)) is null ? "yes" : null
            );
        }

        await lab.Lab.KillAsync([holder], daemonOnly: false, CancellationToken.None);
        await BothAsync(address);

        async Task BothAsync(string node)
        {
            Assert.NotEmpty(await visitor.GetAsync(node, 80, "/hostname"));
            Assert.NotEmpty(await visitor.GetAsync(node, Published, "/hostname"));
        }
    }
}
