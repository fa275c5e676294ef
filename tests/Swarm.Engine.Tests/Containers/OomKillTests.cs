using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Tests.Containers;

public sealed class OomKillTests
{
    [Fact]
    public async Task Kill_of_a_child_is_reported_while_the_container_runs()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(
            "until [ -e /tmp/go ]; do sleep 0.02; done; /bin/busybox tail /dev/zero; sleep 1000",
            new HostConfig { Memory = 16 << 20, MemorySwap = 16 << 20 }
        );
        Assert.False(container.State.OomKilled);

        await File.WriteAllTextAsync(fixture.Roots.Mount(container.Id) + "/tmp/go", "");

        await EngineFixture.UntilAsync("the kill is reported", () => container.State.OomKilled);
        Assert.True(container.State.IsRunning);
    }
}
