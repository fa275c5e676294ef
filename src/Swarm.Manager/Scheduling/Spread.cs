using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Finds the node with the best <see cref="Rank"/> among those that accept a task. Deterministic for the same store.
/// Each placement takes logarithmic time in the number of nodes.
/// </summary>
internal sealed class Spread
{
    private readonly Branch _root;

    /// <param name="task">One of the tasks to place, which all have the same needs.</param>
    /// <param name="nodes">All nodes to consider, grouped by the task's placement preferences.</param>
    /// <param name="filters">Decides which nodes accept the task.</param>
    internal Spread(SwarmTask task, NodeBranches nodes, FilterPipeline filters, DateTimeOffset now)
    {
        _root = new Branch(nodes, task, filters, now);
    }

    /// <summary>The node for the next task, or <c>null</c> if there is none.</summary>
    internal NodeInfo? Best => _root.Best;

    /// <summary>Removes <see cref="Best"/> from the choice, because it rejects further tasks.</summary>
    internal void Drop() => _root.Drop();

    /// <summary>
    /// Places a task on <see cref="Best"/>. <paramref name="place"/> updates the counters of that node.
    /// </summary>
    internal void Take(Action<NodeInfo> place) => _root.Take(place);

    /// <summary>
    /// The nodes with the same values for the preferences so far. A heap is sufficient, since only the best node is
    /// ever updated or removed.
    /// </summary>
    private sealed class Branch
    {
        private readonly SwarmTask _task;
        private readonly DateTimeOffset _now;
        private readonly PriorityQueue<NodeInfo, Rank> _nodes = new();
        private readonly PriorityQueue<Branch, Rank> _branches = new();
        private int _tasks;

        internal Branch(NodeBranches of, SwarmTask task, FilterPipeline filters, DateTimeOffset now)
        {
            _task = task;
            _now = now;
            foreach (var inner in of.Branches)
            {
                var branch = new Branch(inner, task, filters, now);
                _tasks += branch._tasks;
                if (branch.Best is not null)
                {
                    _branches.Enqueue(branch, branch.Order);
                }
            }

            _nodes.EnsureCapacity(of.Nodes.Count);
            foreach (var node in of.Nodes)
            {
                // Nodes that reject the task count too: their tasks belong to the branch.
                _tasks += node.ActiveOf(task.ServiceId);
                if (filters.Accepts(node))
                {
                    _nodes.Enqueue(node, RankOf(node));
                }
            }
        }

        internal NodeInfo? Best =>
            _nodes.TryPeek(out var node, out _) ? node
            : _branches.TryPeek(out var branch, out _) ? branch.Best
            : null;

        /// <summary>The rank of the best node, among those of this branch and its siblings.</summary>
        private Rank Order => _nodes.TryPeek(out _, out var rank) || _branches.TryPeek(out _, out rank) ? rank.Within(_tasks) : default;

        internal void Take(Action<NodeInfo> place)
        {
            _tasks++;
            if (_nodes.TryPeek(out var node, out _))
            {
                place(node);
                _nodes.DequeueEnqueue(node, RankOf(node));
            }
            else
            {
                var branch = _branches.Peek();
                branch.Take(place);
                _branches.DequeueEnqueue(branch, branch.Order);
            }
        }

        internal void Drop()
        {
            if (_nodes.TryDequeue(out _, out _))
            {
                return;
            }

            var branch = _branches.Dequeue();
            branch.Drop();
            if (branch.Best is not null)
            {
                _branches.Enqueue(branch, branch.Order);
            }
        }

        private Rank RankOf(NodeInfo node) => Rank.Of(node, _task, _now);
    }
}
