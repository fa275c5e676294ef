using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Ranking;

/// <summary>Ranks the nodes for one service while a plan removes and moves its tasks. It changes the nodes that it is given.</summary>
internal sealed class Layout
{
    private readonly SwarmTask _sample;
    private readonly DateTimeOffset _now;

    /// <summary>The branches that contain each node, outermost first.</summary>
    private readonly Dictionary<NodeInfo, Branch[]> _paths = [];

    /// <param name="sample">A task as the service would create it now.</param>
    /// <param name="nodes">At least all nodes that have tasks of the service.</param>
    internal Layout(SwarmTask sample, IReadOnlyList<NodeInfo> nodes, DateTimeOffset now)
    {
        (_sample, _now) = (sample, now);
        Enter(NodeBranches.Of(nodes, sample.Spec.Placement.SpreadOver), path: []);
    }

    /// <summary>Returns the rank for taking a task away. A doubt concerns only new tasks, and equal nodes are left to the caller.</summary>
    internal Rank CrowdingOf(NodeInfo node) => RankOf(node) with { Doubt = Doubt.None, NodeId = "" };

    /// <summary>Returns the node that the scheduler would choose among those that suit.</summary>
    internal NodeInfo? Best(Func<NodeInfo, bool> suits) => _paths.Keys.Where(suits).MinBy(RankOf);

    /// <summary>Returns where the scheduler would put the task's replacement, if the service is then spread better.</summary>
    internal NodeInfo? BetterThan(NodeInfo source, SwarmTask task, FilterPipeline filters)
    {
        Remove(source, task);
        var best = Best(filters.Accepts);
        var isBetter = best is not null && RankOf(best).SpreadsBetterThan(RankOf(source));
        Add(source, task);
        return isBetter ? best : null;
    }

    /// <summary>Returns the fullest node of each branch, fullest first. A move from another one would gain less.</summary>
    internal IEnumerable<NodeInfo> Fullest(IEnumerable<NodeInfo> nodes) =>
        nodes.OrderByDescending(CrowdingOf).DistinctBy(node => _paths[node].LastOrDefault());

    internal void Add(NodeInfo node, SwarmTask task) => Change(node, () => node.Set(task));

    internal void Remove(NodeInfo node, SwarmTask task) => Change(node, () => node.Remove(task.Id));

    private Rank RankOf(NodeInfo node) =>
        Rank.Of(node, _sample, _now) with
        {
            OfBranches = Array.ConvertAll(_paths[node], branch => branch.Tasks),
        };

    private void Change(NodeInfo node, Action change)
    {
        Count(node, -1);
        change();
        Count(node, 1);
    }

    private void Count(NodeInfo node, int sign)
    {
        foreach (var branch in _paths[node])
        {
            branch.Tasks += sign * node.ActiveOf(_sample.ServiceId);
        }
    }

    private void Enter(NodeBranches tree, Branch[] path)
    {
        foreach (var inner in tree.Branches)
        {
            Enter(inner, [.. path, new()]);
        }

        foreach (var node in tree.Nodes)
        {
            _paths[node] = path;
            Count(node, 1);
        }
    }

    private sealed class Branch
    {
        internal int Tasks { get; set; }
    }
}
