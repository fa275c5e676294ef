using Swarm.Api.Wire;
using Swarm.Commands.Machines;

namespace Swarm.Tests;

/// <summary>A node is described as NAME VERSION STATE, and the names of managers begin with m.</summary>
public sealed class ReleaseCheckTests
{
    [Theory]
    [InlineData("node m1 has Swarm 1.3.0", true, "m1 1.3.0 ready", "w1 1.3.0 ready")]
    [InlineData("node w1 has Swarm 1.3.7+g1a2b3c4d", true, "m1 1.4.0 ready", "w1 1.3.7+g1a2b3c4d ready")]
    [InlineData("node m2 has Swarm 1.0.0-dev", true, "m1 1.4.0 ready", "m2 1.0.0-dev down")]
    [InlineData("node m1 has Swarm 3b693a1f", false, "m1 3b693a1f ready")]
    public void Cluster_with_an_old_node_stays_as_it_is(string reason, bool upgrades, params string[] nodes)
    {
        var refusal = ReleaseCheck.RefusalOfCluster([.. nodes.Select(NodeOf)], upgrades);
        Assert.StartsWith(reason, refusal);
        Assert.Contains("First upgrade all nodes with the client and the package of 1.4", refusal);
    }

    [Theory]
    [InlineData("m1 1.2.0 ready")]
    [InlineData("m1 1.4.0 ready", "w1 1.10.2+g1a2b3c4d.dirty00 ready", "w2 99.0.0 ready")]
    [InlineData("m1 1.4.0 ready", "w1 1.3.0 down")]
    [InlineData("m1 1.4.0 ready", "w1 1.3.0 unknown", "m2  unknown")]
    public void Cluster_in_which_no_old_node_meets_a_new_one_is_upgraded(params string[] nodes) =>
        Assert.Null(ReleaseCheck.RefusalOfCluster([.. nodes.Select(NodeOf)], upgrades: true));

    [Fact]
    public void Old_server_joins_only_after_its_upgrade()
    {
        Assert.EndsWith("Add --upgrade", ReleaseCheck.RefusalOfNewcomer("root@web4", "1.3.0"));
        Assert.Null(ReleaseCheck.RefusalOfNewcomer("root@web4", "1.4.0.gca1d4e23"));
    }

    private static Node NodeOf(string text)
    {
        var words = text.Split(' ');
        return new()
        {
            Description = new()
            {
                Hostname = words[0],
                Engine = new() { EngineVersion = words[1] },
            },
            Status = new() { State = words[2] },
            ManagerStatus = words[0].StartsWith('m') ? new() : null,
        };
    }
}
