using System.Globalization;

namespace Swarm.EndToEnd;

/// <summary>Requests to a published port while its tasks change. A task serves for only a second after SIGTERM.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class OverlayLoadTests(LabFixture lab) : IClassFixture<LabFixture>
{
    [Fact]
    public async Task No_request_fails_during_a_rolling_update_or_the_death_of_the_leader()
    {
        await lab.DockerOkAsync("m1", "network", "create", "--driver", "overlay", "--attachable", "front");
        await OverlayTests.ServeAsync(lab, replicas: 3);
        using var w1 = new NodeRequests("/run/netns/" + lab.Lab.Paths("w1").Namespace);
        string[] addresses = [.. lab.Lab.Endpoints().Select(one => one.Address)];
        var leader = await lab.LeaderAsync();
        await using (var load = new RequestLoad(w1, addresses, OverlayTests.Port, "/cgi-bin/who"))
        {
            await lab.DockerOkAsync("m1", "service", "update", "--quiet", "--force", "web");
            await lab.DockerOkAsync("m1", "service", "scale", "web=6");
            await lab.DockerOkAsync("m1", "service", "scale", "web=2");
            await load.StopAsync();
            Assert.True(
                load.Failures.IsEmpty,
                $"{load.Failures.Count} of {load.Succeeded}: {string.Join("; ", load.Failures.Take(8))}\n{lab.Logs()}"
            );
            Assert.True(load.Succeeded > 50, load.Succeeded.ToString(CultureInfo.InvariantCulture));
        }

        await lab.Lab.KillAsync([leader], daemonOnly: true, CancellationToken.None);
        await using (var load = new RequestLoad(w1, addresses, OverlayTests.Port, "/cgi-bin/who"))
        {
            await lab.LeaderAsync(leader);
            await lab.Lab.RestartAsync([leader], CancellationToken.None);
            await lab.DockerOkAsync(leader, "service", "update", "--quiet", "--force", "web");
            await load.StopAsync();
            Assert.True(
                load.Failures.IsEmpty,
                $"{load.Failures.Count} of {load.Succeeded}: {string.Join("; ", load.Failures.Take(8))}\n{lab.Logs()}"
            );
        }
    }
}
