using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Volumes;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Rebalancing;

/// <summary>A running task that should move to another node.</summary>
/// <param name="Task">The running task.</param>
/// <param name="ToNodeId">The node that the scheduler would currently choose for its replacement.</param>
public sealed record TaskMove(SwarmTask Task, string ToNodeId);

/// <summary>
/// Determines which running tasks of a service to move until it is balanced: no node has at least two tasks more than
/// another one that could take one of them. The same applies to each branch of the placement preferences. Simulates the
/// scheduler's choices on a copy of its counters.
/// </summary>
internal sealed class RebalancePlan
{
    private readonly Dictionary<string, NodeInfo> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Stack<SwarmTask>> _movable;
    private readonly Dictionary<string, int> _branches = new(StringComparer.Ordinal);
    private readonly SwarmTask _sample;
    private readonly DateTimeOffset _now;

    private RebalancePlan(StoreView view, Service service, IEnumerable<SwarmTask> running, DateTimeOffset now)
    {
        _now = now;
        foreach (var node in view.Nodes)
        {
            _nodes[node.Id] = NodeInfo.Of(node, view.TasksOnNode(node.Id));
        }

        // Move the newest tasks of a node first, since they have done the least work.
        _movable = running
            .GroupBy(task => task.NodeId)
            .ToDictionary(
                group => group.Key,
                group => new Stack<SwarmTask>(group.OrderBy(task => task.Meta.CreatedAt).ThenBy(task => task.Slot))
            );

        // A running task keeps its old constraints as long as it also meets the new ones.
        _sample = _movable.Values.First().Peek() with { NodeId = "", Spec = service.Spec.Task };
    }

    /// <param name="limit">Maximum number of moves, greater than 0.</param>
    /// <param name="withVolumes">Whether tasks that a volume binds to their node may move.</param>
    /// <param name="mayMove">Limits the tasks further.</param>
    internal static IReadOnlyList<TaskMove> Of(
        StoreView view,
        Service service,
        int limit,
        DateTimeOffset now,
        bool withVolumes = false,
        Func<SwarmTask, bool>? mayMove = null
    )
    {
        var volumes = new VolumeMap(view);
        var running = view.TasksOfService(service.Id)
            .Where(task =>
                task is { DesiredState: TaskState.Running, Status.State: TaskState.Running, IsRelocating: false }
                && !NodeHealth.IsLost(view.Nodes.Find(task.NodeId))
                && (withVolumes || volumes.Of(task).Count == 0)
                && BindHome.Of(view, task) is null
                && mayMove?.Invoke(task) != false
            )
            .ToList();
        return running.Count == 0 ? [] : [.. new RebalancePlan(view, service, running, now).Moves().Take(limit)];
    }

    private IEnumerable<TaskMove> Moves()
    {
        var filters = new FilterPipeline(new TaskNeeds(_sample));
        var nodes = NodeBranches.Of([.. _nodes.Values], _sample.Spec.Placement.SpreadOver);
        while (true)
        {
            CountBranches();
            var spread = new Spread(_sample, nodes, filters, _now);
            if (spread.Best is not { } target || FullestFirst().FirstOrDefault(node => Improves(node, target)) is not { } source)
            {
                yield break;
            }

            var task = _movable[source.Node.Id].Pop();
            source.Remove(task.Id);
            target.Set(task with { NodeId = target.Node.Id });
            yield return new TaskMove(task, target.Node.Id);
        }
    }

    /// <summary>Returns the nodes with movable tasks, those in the fullest branches first.</summary>
    private IEnumerable<NodeInfo> FullestFirst() =>
        _nodes
            .Values.Where(node => _movable.TryGetValue(node.Node.Id, out var tasks) && tasks.Count > 0)
            .OrderByDescending(node => Counts(node).ToArray(), CountOrder.Instance)
            .ThenBy(node => node.Node.Id, StringComparer.Ordinal);

    /// <summary>
    /// Returns whether a move improves the balance: where the paths of both nodes diverge, the source must have at
    /// least two more tasks, or the move would only swap them.
    /// </summary>
    private bool Improves(NodeInfo source, NodeInfo target)
    {
        var (from, to) = (Path(source).ToList(), Path(target).ToList());
        for (var level = 0; level < from.Count; level++)
        {
            if (from[level] != to[level])
            {
                return _branches[from[level]] >= _branches[to[level]] + 2;
            }
        }

        return source.ActiveOf(_sample.ServiceId) >= target.ActiveOf(_sample.ServiceId) + 2;
    }

    private IEnumerable<int> Counts(NodeInfo node) =>
        Path(node).Select(branch => _branches[branch]).Append(node.ActiveOf(_sample.ServiceId));

    private void CountBranches()
    {
        _branches.Clear();
        foreach (var node in _nodes.Values)
        {
            foreach (var branch in Path(node))
            {
                _branches[branch] = _branches.GetValueOrDefault(branch) + node.ActiveOf(_sample.ServiceId);
            }
        }
    }

    /// <summary>
    /// Returns the branches that contain a node, outermost first. Each name includes the names of the enclosing
    /// branches.
    /// </summary>
    private IEnumerable<string> Path(NodeInfo node)
    {
        var path = "";
        foreach (var value in NodeBranches.PathOf(_sample.Spec.Placement.SpreadOver, node.Node))
        {
            yield return path += "\0" + value;
        }
    }

    private sealed class CountOrder : IComparer<int[]>
    {
        internal static readonly CountOrder Instance = new();

        public int Compare(int[]? x, int[]? y) => x.AsSpan().SequenceCompareTo(y);
    }
}
