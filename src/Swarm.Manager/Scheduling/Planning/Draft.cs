using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>The decisions of a plan so far, and the nodes that they change. For all other nodes, it reads the snapshot's table.</summary>
/// <param name="limit">The number of records that the plan may write.</param>
internal sealed class Draft(Snapshot snapshot, int limit)
{
    private readonly Dictionary<string, NodeInfo> _changedNodes = [];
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

    internal NodeInfo? Find(string id) => _changedNodes.GetValueOrDefault(id) ?? snapshot.Nodes.Find(id);

    internal NodeInfo Current(NodeInfo node) => _changedNodes.GetValueOrDefault(node.Id, node);

    /// <summary>Returns all nodes, unless the task was created for one, as those of global services are.</summary>
    internal IEnumerable<NodeInfo> CandidatesFor(SwarmTask task) =>
        task.NodeId.Length == 0 ? Nodes : new[] { Find(task.NodeId) }.OfType<NodeInfo>();

    internal NodeOrder OrderBy(LoadKind kind)
    {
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
    internal NodeInfo Add(Decision.Assign assign)
    {
        var (task, node) = (assign.Task, Change(assign.Task.NodeId));
        if (task.KeptPlace is not null && KeptPlaces.VacantFor(View, View.Tasks.Find(task.Id)!) is not null)
        {
            ReleasePlace(node, task.Id);
        }

        node.Set(task);
        _decisions.Add(assign);
        _decidedTasks.Add(task.Id);
        _servedServices.Add(task.ServiceId);
        for (var i = 0; i < assign.Volumes.Count; i++)
        {
            _writtenVolumes.Add(assign.Volumes[i].Id);
        }

        _writes += 1 + assign.Volumes.Count;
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
        if (!_changedNodes.TryGetValue(nodeId, out var node))
        {
            _changedNodes[nodeId] = node = snapshot.Nodes.Find(nodeId)!.Fork(_markChanged ??= MarkChanged);
        }

        return node;
    }

    private void MarkChanged(NodeInfo node)
    {
        foreach (var order in _orders.Values)
        {
            order.MarkChanged(node);
        }
    }
}
