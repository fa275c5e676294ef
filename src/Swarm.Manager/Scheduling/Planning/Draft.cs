using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>The decisions of a plan so far, and the nodes that they change. For all other nodes, it reads the snapshot's table.</summary>
/// <param name="limit">The number of records that the plan may write.</param>
internal sealed class Draft(Snapshot snapshot, int limit)
{
    /// <summary>The forks, by the table's nodes.</summary>
    private readonly Dictionary<NodeInfo, NodeInfo> _changedNodes = [];
    private readonly Dictionary<LoadKind, NodeOrder> _orders = [];
    private readonly List<Decision> _decisions = [];
    private readonly HashSet<string> _decidedTasks = [];
    private readonly HashSet<string> _servedServices = [];
    private readonly HashSet<string> _writtenVolumes = [];
    private Action<NodeInfo>? _markChanged;
    private int _writes;
    private int _assignments;
    private int _claims;

    internal Snapshot Snapshot => snapshot;

    internal StoreView View => snapshot.View;

    internal DateTimeOffset Now => snapshot.Now;

    internal DateTimeOffset TimeOfDay { get; } = snapshot.View.TimeOfDay(snapshot.Now);

    internal IReadOnlyList<Decision> Decisions => _decisions;

    /// <summary>Whether a decision did not fit, which ends the plan.</summary>
    internal bool IsFull { get; private set; }

    internal int FreeWrites => Math.Max(0, limit - _writes);

    /// <summary>The number of tasks that have got room, by an assignment or a claim.</summary>
    internal int Grants => _assignments + _claims;

    /// <summary>The ranks that the plan passes on to the next one.</summary>
    internal CachedSpread? Spread { get; private set; }

    /// <summary>All nodes, ordered by id.</summary>
    internal IEnumerable<NodeInfo> Nodes => snapshot.Nodes.All.Select(Current);

    internal NodeInfo? Find(string id) => snapshot.Nodes.Find(id) is { } node ? Current(node) : null;

    internal NodeInfo Current(NodeInfo node) => _changedNodes.TryGetValue(node, out var fork) ? fork : node;

    /// <summary>Returns all nodes, unless the task was created for one, as those of global services are.</summary>
    internal IEnumerable<NodeInfo> CandidatesFor(SwarmTask task) =>
        task.NodeId.Length == 0 ? Nodes : new[] { Find(task.NodeId) }.OfType<NodeInfo>();

    internal NodeOrder OrderBy(LoadKind kind)
    {
        if (_changedNodes.Count == 0)
        {
            return snapshot.Nodes.OrderBy(kind);
        }

        if (!_orders.TryGetValue(kind, out var order))
        {
            _orders[kind] = order = snapshot.Nodes.OrderBy(kind).Fork();
            foreach (var node in _changedNodes.Values)
            {
                order.MarkChanged(node);
            }
        }

        return order;
    }

    internal bool HasDecided(SwarmTask task) => _decidedTasks.Contains(task.Id);

    internal bool HasAssignedTaskOf(string serviceId) => _servedServices.Contains(serviceId);

    /// <summary>A transaction can write a record only once.</summary>
    internal bool Writes(ServiceVolume volume) => _writtenVolumes.Contains(volume.Id);

    /// <summary>Claims last for one plan, so whatever waits beside them is tried again by the next.</summary>
    internal WakeOn WakeFor(WakeOn cause) => _claims > 0 ? WakeOn.NextPlan : cause;

    /// <summary>Returns whether the writes fit, and ends the plan if not. The first always fit, so the store judges them.</summary>
    internal bool TryToFit(int writes)
    {
        IsFull |= _writes > 0 && writes > FreeWrites;
        return !IsFull;
    }

    /// <summary>Returns the task's node with it. A place that the task has kept on another node is free only after the commit.</summary>
    /// <param name="volumes">The records that must be written with the task.</param>
    internal NodeInfo Assign(SwarmTask task, SwarmTask assigned, IReadOnlyList<ServiceVolume> volumes)
    {
        var node = Change(assigned.NodeId);
        if (KeptPlaces.VacantFor(View, task) is not null)
        {
            ReleasePlace(node, task.Id);
        }

        node.Set(assigned);
        _decisions.Add(new Decision.Assign(task, assigned, volumes));
        _decidedTasks.Add(task.Id);
        _servedServices.Add(task.ServiceId);
        for (var i = 0; i < volumes.Count; i++)
        {
            _writtenVolumes.Add(volumes[i].Id);
        }

        _writes += 1 + volumes.Count;
        _assignments++;
        return node;

        static void ReleasePlace(NodeInfo node, string taskId) => node.Release(hold => hold.IsPlaceOf(taskId));
    }

    internal void Add(Decision.Wait wait)
    {
        _decisions.Add(wait);
        _decidedTasks.Add(wait.Task.Id);
        _writes += wait.ChangesTask ? 1 : 0;
    }

    internal void Add(Hold claim)
    {
        Change(claim.Room.NodeId).Add(claim);
        _claims++;
    }

    /// <summary>Returns the ranks of the last plan, if they are this group's and no node has changed since.</summary>
    internal Spread? CachedSpreadOf(WaitingGroup group)
    {
        var cached = snapshot.Remainder.Spread;
        var isCurrent = cached?.TableVersion == snapshot.Nodes.Version && _changedNodes.Count == 0;
        return isCurrent && cached!.Group == group ? cached.Spread : null;
    }

    /// <summary>The table never has claims, so ranks that count some are of no use later.</summary>
    internal void PassOn(WaitingGroup group, Spread? spread) =>
        Spread = spread is null || _claims > 0 ? null : new(group, spread, snapshot.Nodes.Version + _assignments);

    private NodeInfo Change(string nodeId)
    {
        var node = snapshot.Nodes.Find(nodeId)!;
        if (!_changedNodes.TryGetValue(node, out var fork))
        {
            _changedNodes[node] = fork = node.Fork(_markChanged ??= MarkChanged);
        }

        return fork;
    }

    private void MarkChanged(NodeInfo node)
    {
        foreach (var order in _orders.Values)
        {
            order.MarkChanged(node);
        }
    }
}
