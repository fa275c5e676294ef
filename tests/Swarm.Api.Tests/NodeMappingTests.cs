using Swarm.Api.Nodes;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Tests;

public sealed class NodeMappingTests
{
    [Theory]
    [InlineData(false, "unknown")]
    [InlineData(true, "reachable")]
    public void New_manager_is_reachable_only_when_it_votes(bool votes, string reachability)
    {
        var node = new Node
        {
            Id = "new",
            Manager = new() { Address = "10.0.0.2:2377" },
            Status = new() { State = NodeState.Ready },
        };
        ConsensusMember[] voters = [new("leader", true, true), new(votes ? "new" : "other", true, true)];

        var shown = NodeMapping.Write(StoreView.Empty, node, new Leadership("leader", 1, true), voters);

        Assert.Equal(reachability, shown.ManagerStatus!.Reachability);
    }
}
