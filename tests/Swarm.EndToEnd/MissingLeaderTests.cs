namespace Swarm.EndToEnd;

public sealed class MissingLeaderTests : IPv6Pair
{
    [Fact]
    public async Task Doctor_names_the_missing_leader()
    {
        await Manager.DockerOkAsync("node", "promote", await Worker.DockerOkAsync("info", "--format", "{{.Swarm.NodeID}}"));
        await UntilAsync(() => Worker.DockerAsync("node", "ls", "--format", "{{.ManagerStatus}}"), "Reachable");
        Assert.DoesNotContain("no leader", (await SwarmAsync("doctor")).Output, StringComparison.Ordinal);

        await Worker.StopAsync();
        await UntilAsync(() => SwarmAsync("doctor"), "the cluster has no leader, so nothing can be changed: 1 of 2 managers answer");
        Assert.Matches("leader +failure .*\n +to do: bring back more than half of the managers", (await SwarmAsync("doctor")).Output);
    }
}
