using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Moves tasks from Pending to Assigned by choosing nodes for them. Waiting tasks of the same service and spec form a
/// group, so that the nodes are evaluated once for all of them. The loop's keys are these groups.
/// </summary>
internal sealed partial class SchedulingLoop : ControlLoop
{
    private readonly NodeTable _nodes = new();
    private readonly Dictionary<GroupKey, WaitingGroup> _groups = [];
    private readonly Dictionary<string, WaitingGroup> _groupsByMark = new(StringComparer.Ordinal);
    private readonly HashSet<NodeInfo> _freed = [];
    private readonly List<SwarmTask> _placed = [];
    private readonly KeptRoom _kept;

    public SchedulingLoop() => _kept = new(_nodes, _freed);

    internal override string Name => "scheduler";

    internal override void Rejected()
    {
        base.Rejected();
        TakeBack();
    }

    private void TakeBack()
    {
        foreach (var task in _placed)
        {
            _nodes.Find(task.NodeId)?.Remove(task.Id);
            _kept.Restore(task.Id);
        }
    }

    protected override void Begin(StoreView view)
    {
        _claims.Release();
        _nodes.Clear();
        _groups.Clear();
        _groupsByMark.Clear();
        _postponed.Clear();
        _freed.Clear();
        _placed.Clear();
        _kept.Clear();
        foreach (var node in view.Nodes)
        {
            _nodes.Set(node);
        }

        foreach (var task in view.Tasks)
        {
            Follow(null, task);
            _kept.Follow(view, null, task);
        }
    }

    internal override void Observe(StoreCommit commit)
    {
        _freed.Clear();
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case Node node:
                    Follow(commit.View, change.New as Node, node.Id);
                    break;
                case SwarmTask:
                    Follow(change.Old as SwarmTask, change.New as SwarmTask);
                    _kept.Follow(commit.View, change.Old as SwarmTask, change.New as SwarmTask);
                    break;
            }

            MarkWaiting(Dependents.Of(commit.View, change));
        }

        if (_freed.Count > 0)
        {
            MarkUnplaced();
        }

        MarkPostponed(commit);
    }

    /// <param name="due">Those of the group's tasks whose turn it is.</param>
    private void Place(WaitingGroup group, IEnumerable<SwarmTask> due, Turn turn, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        // Within a group, host ports differ only if the node chooses them, so the first task represents all.
        if (due.FirstOrDefault() is not { } first)
        {
            return;
        }

        var filters = new FilterPipeline(new TaskNeeds(first));
        if (GoesOneByOne(group, first, view))
        {
            PlaceOneByOne(group, due, turn, view, filters, batch, now);
            return;
        }

        var nodes = _nodes.CandidatesFor(first);
        var unused = UnusedNodes(first, filters, turn == Turn.First ? 1 : Math.Min(group.Tasks.Count, batch.Room), now);
        var spread = unused.Count == 0 && group.Plan is { } plan && plan.NodesVersion == _nodes.Version ? plan.Spread : null;
        group.Plan = null;
        WaitReason? explanation = null;
        var placed = 0;
        foreach (var task in due)
        {
            if (!batch.HasRoom(1))
            {
                group.Plan = spread is null ? null : (spread, _nodes.Version);
                return;
            }

            if (placed < unused.Count)
            {
                Assign(task, unused[placed++], batch, view.TimeOfDay(now));
                continue;
            }

            if (explanation is null && Next(spread ??= new Spread(first, BranchesFor(first), filters, now), filters) is { } node)
            {
                spread.Take(_ => Assign(task, node, batch, view.TimeOfDay(now)));
                continue;
            }

            group.UnmetFilters = filters;
            NoteWait(group, task);
            explanation ??= WaitReason.NoNode(filters.Explain(nodes));
            if (explanation.IsNewTo(task))
            {
                batch.Update(explanation.ApplyTo(task));
            }
        }
    }

    /// <summary>
    /// Returns nodes for the first tasks of the group, in order, as long as there are nodes without a task of the
    /// service. Such nodes rank before all others, and their order is the same for every service.
    /// </summary>
    /// <param name="limit">Maximum number of nodes.</param>
    private List<NodeInfo> UnusedNodes(SwarmTask first, FilterPipeline filters, int limit, DateTimeOffset now)
    {
        if (first.NodeId.Length > 0 || !first.Spec.Placement.SpreadOver.IsDefaultOrEmpty)
        {
            return [];
        }

        return _nodes
            .OrderBy(LoadKind.Of(first.Spec.Reservations))
            .First(limit, node => node.ActiveOf(first.ServiceId) == 0 && !node.IsFaulty(first, now) && filters.Accepts(node));
    }

    private static NodeInfo? Next(Spread spread, FilterPipeline filters)
    {
        while (spread.Best is { } best)
        {
            if (filters.Accepts(best))
            {
                return best;
            }

            spread.Drop();
        }

        return null;
    }

    private void Assign(SwarmTask task, NodeInfo node, ChangeBatch batch, DateTimeOffset timeOfDay)
    {
        var assigned = task with
        {
            NodeId = node.Id,
            KeptPlace = null,
            AssignedGeneric = node.ChooseGeneric(task.Spec.Reservations?.Generic ?? [])!.Value,
            Status = task.Status with
            {
                State = TaskState.Assigned,
                Timestamp = timeOfDay,
                Message = "scheduler assigned task to node",
                Error = "",
                Obstacle = TaskObstacle.None,
            },
        };
        batch.Update(assigned);
        _placed.Add(assigned);
        _handled.Add(task.Id);
        node.Set(assigned);
    }

    private NodeBranches BranchesFor(SwarmTask task) =>
        task.NodeId.Length == 0
            ? _nodes.By(task.Spec.Placement.SpreadOver)
            : NodeBranches.Of(_nodes.CandidatesFor(task), task.Spec.Placement.SpreadOver);

    private void Follow(SwarmTask? old, SwarmTask? now)
    {
        if (old is not null && IsUnassigned(old) && (now is null || !IsUnassigned(now)))
        {
            RemoveWaiting(old);
        }

        if (now is not null && IsUnassigned(now))
        {
            AddWaiting(now, isNew: old is null || !IsUnassigned(old) || old.KeptPlace?.TaskId != now.KeptPlace?.TaskId);
            return;
        }

        if (old is not null && old.NodeId.Length > 0 && (now is null || now.NodeId != old.NodeId) && _nodes.Find(old.NodeId) is { } left)
        {
            left.Remove(old.Id);
            _freed.Add(left);
        }

        if (now is null || now.NodeId.Length == 0 || _nodes.Find(now.NodeId) is not { } node)
        {
            return;
        }

        // A task that was created for a node counts only once it has been assigned.
        if (now.Status.State >= TaskState.Assigned)
        {
            node.Set(now);
        }

        if (
            now.Status.State.IsTerminal()
            || now.IsRelocating
            || (now.DesiredState > TaskState.Running && old?.DesiredState <= TaskState.Running)
        )
        {
            _freed.Add(node);
        }

        // The other successors of a swap of ports can now follow this one.
        if (now is { DesiredState: TaskState.Ready, Status: { State: TaskState.Assigned, HostPorts.IsDefaultOrEmpty: false } })
        {
            _freed.Add(node);
        }

        if (now.Status is { State: TaskState.Failed or TaskState.Rejected, IsExitUnknown: false } && old?.Status.State != now.Status.State)
        {
            node.Failed(now);
        }
    }

    private void Follow(StoreView view, Node? node, string id)
    {
        if (node is null)
        {
            _nodes.Remove(id);
        }
        else if (_nodes.Set(node) is { } added)
        {
            foreach (var task in view.TasksOnNode(id).Where(task => task.Status.State >= TaskState.Assigned))
            {
                added.Set(task);
            }
        }

        // The explanations also depend on the nodes.
        foreach (var group in _groups.Values)
        {
            if (group.UnmetFilters is not null)
            {
                Mark(group.Mark);
            }
        }
    }

    private void AddWaiting(SwarmTask task, bool isNew)
    {
        var key = GroupKey.Of(task);
        if (!_groups.TryGetValue(key, out var group))
        {
            _groups[key] = group = new WaitingGroup(key);
            _groupsByMark[group.Mark] = group;
        }

        group.Set(task);

        // An update of the task's own explanation is no reason to try again.
        if (isNew)
        {
            Mark(group.Mark);
        }
    }

    private void RemoveWaiting(SwarmTask task)
    {
        var key = GroupKey.Of(task);
        if (_groups.TryGetValue(key, out var group) && group.Remove(task))
        {
            _groups.Remove(key);
            _groupsByMark.Remove(group.Mark);
            _postponed.Remove(group);
        }
    }

    /// <summary>
    /// Marks groups with unplaced tasks if one of the nodes that tasks have left is suitable for them.
    /// </summary>
    private void MarkUnplaced()
    {
        foreach (var group in _groups.Values)
        {
            if (group.UnmetFilters is { } filters && IsFreedFor(filters))
            {
                Mark(group.Mark);
            }
        }
    }

    /// <summary>This runs for each waiting group whenever a task ends, so it allocates nothing.</summary>
    private bool IsFreedFor(FilterPipeline filters)
    {
        foreach (var node in _freed)
        {
            if (filters.Accepts(node))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Marks the groups of services whose dependencies have changed.</summary>
    private void MarkWaiting(IEnumerable<string> services)
    {
        foreach (var service in services)
        {
            foreach (var group in _groups.Values.Where(group => group.Key.ServiceId == service))
            {
                Mark(group.Mark);
            }
        }
    }

    private static bool IsUnassigned(SwarmTask task) => task.Status.State == TaskState.Pending && task.DesiredState <= TaskState.Running;
}
