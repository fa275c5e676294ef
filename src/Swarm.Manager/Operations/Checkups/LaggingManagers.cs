using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds the managers whose nodes are ready, but which do not follow the leader's log.</summary>
internal sealed class LaggingManagers
{
    internal const string Topic = "replication";

    private HashSet<string> _lagging = [];

    /// <summary>Reports those that also lagged at the previous call. A lost manager is unreachable before its node is down.</summary>
    internal List<Condition> Check(StoreView view, IReadOnlyList<ConsensusMember> members)
    {
        var nodes = members
            .Where(member => member.Reachable == false)
            .Select(member => view.Nodes.Find(member.NodeId))
            .OfType<Node>()
            .Where(node => node.Status.State == NodeState.Ready)
            .ToList();
        var before = _lagging;
        _lagging = [.. nodes.Select(node => node.Id)];
        return [.. nodes.Where(node => before.Contains(node.Id)).Select(Describe)];
    }

    private static Condition Describe(Node node) =>
        Condition.Failure(
            Topic,
            node.Id,
            $"manager {node.Description.Hostname} does not follow the leader's log, so it does not count for the quorum",
            "run swarm doctor on it, and check that the leader reaches its address; if that finds nothing, demote it and promote it again"
        );
}
