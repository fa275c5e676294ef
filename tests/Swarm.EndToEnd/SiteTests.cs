namespace Swarm.EndToEnd;

/// <summary>A service with the label swarm.http, visited through one node while its tasks and their nodes change.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class SiteTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    /// <summary>Takes a while for each response, and drops open requests on SIGTERM.</summary>
    private const string Server =
        "trap exit TERM; mkdir -p /www/cgi-bin; printf '#!/bin/sh\\nsleep 0.3; echo; hostname\\n' > /www/cgi-bin/slow; "
        + "chmod +x /www/cgi-bin/slow; httpd -f -p 8000 -h /www & wait";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await lab.MakeWholeAsync();

    [Fact]
    public async Task No_request_fails_during_an_update_or_when_a_node_falls_silent()
    {
        var front = lab.Lab.Endpoints().Single(one => one.Node == "w1").Address;
        string[] create = ["service", "create", "--detach", "--name=site", "--mode=global", "--constraint=node.role==worker"];
        string[] labels = [$"--label=swarm.http=http://{front},site.test", "--label=swarm.http.port=8000"];
        await lab.DockerOkAsync("m1", [.. create, .. labels, "--hostname={{.Node.Hostname}}", "busybox", "sh", "-c", Server]);
        var first = await lab.RunningAsync("m1", "site", 2);
        using var visitor = new NodeRequests("/run/netns/" + lab.Lab.Paths("m1").Namespace) { Limit = TimeSpan.FromSeconds(30) };
        await UntilBothRespondAsync();

        // The worker passes a webhook to a manager, which does not know the token.
        string[] curl = ["lab", "shell", "--lab", lab.Name, "m1", "curl", "-sk", "--resolve", $"site.test:443:{front}", "-d", "{}"];
        var hook = await Shell.RunAsync(LabFixture.Binary, [.. curl, "https://site.test/.well-known/swarm/update/site?token=x"]);
        Assert.Equal("the token does not belong to a webhook of this service", hook.Output);

        await using var load = new RequestLoad(visitor, [front], 80, "/cgi-bin/slow");
        await lab.DockerOkAsync("m1", "service", "update", "--detach", "--force", "--update-parallelism=0", "site");
        await lab.RunningAsync("m1", "site", 2, task => first.All(old => old.ID != task.ID));
        await UntilBothRespondAsync();

        await lab.Lab.PartitionAsync(["w2"], CancellationToken.None);
        var before = load.Succeeded;
        await lab.UntilAsync("requests succeed again", () => Task.FromResult(load.Succeeded > before + 12 ? "yes" : null));
        await load.StopAsync();
        Assert.True(load.Failures.IsEmpty, $"{string.Join("; ", load.Failures.Take(8))}\n{lab.Logs()}");

        async Task UntilBothRespondAsync()
        {
            HashSet<string> nodes = [];
            await lab.UntilAsync("the tasks of both workers respond", async () =>
                await Record.ExceptionAsync(async () => nodes.Add(await visitor.GetAsync(front, 80, "/cgi-bin/slow"))) is null
                && nodes.SetEquals(["w1", "w2"])
                    ? "yes"
                    : null
            );
        }
    }
}
