using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Ranking;

/// <summary>
/// Finds the node with the best <see cref="Rank"/> among those that accept a task, and says why it is the best. Each placement takes
/// logarithmic time in the number of nodes.
/// </summary>
internal sealed class Spread
{
    private readonly SwarmTask _task;
    private readonly FilterPipeline _filters;
    private readonly DateTimeOffset _now;
    private readonly Branch _root;
    private NodeRefusals _refusals;

    /// <param name="task">One of the tasks to place, which all have the same needs.</param>
    /// <param name="nodes">All nodes to consider, grouped by the task's placement preferences.</param>
    /// <param name="current">Returns one of these nodes as a plan has changed it.</param>
    internal Spread(
        SwarmTask task,
        NodeBranches nodes,
        FilterPipeline filters,
        DateTimeOffset now,
        Func<NodeInfo, NodeInfo>? current = null
    )
    {
        (_task, _filters, _now) = (task, filters, now);
        _root = new Branch(nodes, task.ServiceId, current ?? (node => node), RankOf);
    }

    /// <summary>The id of the node for the next task, or <c>null</c> if there is none.</summary>
    internal string? BestId => _root.Best?.NodeId;

    /// <summary>Why that node is the best.</summary>
    internal PlacementReason Reason =>
        _root.Second switch
        {
            _ when _task.NodeId.Length > 0 => new() { Criterion = PlacementCriterion.OwnNode },
            { } rival => _root.Best!.Value.Against(rival),
            null => new() { Criterion = PlacementCriterion.OnlyNode, Refusals = _refusals },
        };

    /// <param name="best">The best node, after it has got a task.</param>
    internal void Placed(NodeInfo best) => _root.Placed(RankOf(best));

    /// <summary>Returns <c>null</c> for a node that rejects the task.</summary>
    private Rank? RankOf(NodeInfo node)
    {
        var refusal = _filters.RefusalOf(node);
        _refusals |= refusal;
        return refusal == NodeRefusals.None ? Rank.Of(node, _task, _now) : null;
    }

    /// <summary>The nodes with the same values for the preferences so far. It has either further branches or nodes.</summary>
    private sealed class Branch
    {
        private readonly Contest<string> _nodes;
        private readonly Contest<Branch> _branches;
        private int _tasks;

        internal Branch(NodeBranches of, string serviceId, Func<NodeInfo, NodeInfo> current, Func<NodeInfo, Rank?> rankOf)
        {
            (_nodes, _branches) = (new(of.Nodes.Count), new(of.Branches.Count));
            foreach (var inner in of.Branches)
            {
                var branch = new Branch(inner, serviceId, current, rankOf);
                _tasks += branch._tasks;
                if (branch.Best is { } best)
                {
                    _branches.Add(branch, best.Within(branch._tasks));
                }
            }

            for (var i = 0; i < of.Nodes.Count; i++)
            {
                var node = current(of.Nodes[i]);
                if (rankOf(node) is { } rank)
                {
                    _nodes.Add(node.Id, rank);
                    _tasks += rank.OfService;
                }
                else
                {
                    // The tasks of a node that rejects this one still belong to the branch.
                    _tasks += node.ActiveOf(serviceId);
                }
            }
        }

        internal Rank? Best => _nodes.First?.Rank ?? _branches.First?.Rank;

        /// <summary>The second best node is in the best branch, or it is the best of the next branch.</summary>
        internal Rank? Second
        {
            get
            {
                if (_branches.First is not var (best, _))
                {
                    return _nodes.Second;
                }

                var (beside, elsewhere) = (best.Second?.Within(best._tasks), _branches.Second);
                var isBeside = elsewhere is null || beside?.CompareTo(elsewhere.Value) < 0;
                return isBeside ? beside : elsewhere;
            }
        }

        /// <param name="rank">The new rank of the best node, or <c>null</c> if it is full.</param>
        internal void Placed(Rank? rank)
        {
            _tasks++;
            if (_branches.First is var (best, _))
            {
                best.Placed(rank);
                _branches.RankFirst(best.Best?.Within(best._tasks));
            }
            else
            {
                _nodes.RankFirst(rank);
            }
        }
    }
}
