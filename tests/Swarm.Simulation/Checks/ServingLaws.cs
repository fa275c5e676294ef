using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Law 13: the cluster stops a serving task only if a user asked for it, its successor serves, or the budget of an update or a drain
/// allows it. The task then says why. Law 20: no such stop leaves a service without a task that serves, except at a deadline, or because
/// the parallelism of a stop-first service covers all its slots. Law 32: with the same exceptions, no such stop leaves a service that had a
/// proven task with only young ones.
/// </summary>
internal sealed class ServingLaws(SimulatedCluster world)
{
    /// <summary>A decision is committed up to this long after the view on which it rests has been replaced.</summary>
    private static readonly TimeSpan CommitTime = TimeSpan.FromMilliseconds(10);

    /// <summary>The shortest time after which a drain gives up on a successor.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(30);

    private readonly Queue<(StoreView View, TimeSpan ReplacedAt)> _recent = new();
    private readonly Dictionary<string, TimeSpan> _changedAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _upSince = new(StringComparer.Ordinal);
    private readonly HashSet<string> _startedBeside = [];
    private StoreView _last = StoreView.Empty;

    /// <summary>Returns whether the task may run beside its predecessor despite stop-first, because that was the last to serve.</summary>
    internal bool StartsBesideTheLast(SwarmTask task) => _startedBeside.Contains(task.Id);

    internal IEnumerable<string> OnCommit(StoreCommit commit)
    {
        _recent.Enqueue((_last, world.Time.Elapsed));
        _last = commit.View;
        while (_recent.Peek().ReplacedAt + CommitTime < world.Time.Elapsed)
        {
            _recent.Dequeue();
        }

        foreach (var change in commit.Changes)
        {
            if (
                change is { Old: Node { Spec.Availability: not NodeAvailability.Drain } before, New: Node node }
                && !Codec.AreEqual(before.Spec, node.Spec)
            )
            {
                _changedAt[node.Id] = world.Time.Elapsed;
            }

            if (change is { Old: SwarmTask { Status.IsUp: false }, New: SwarmTask { Status.IsUp: true } started })
            {
                _upSince.TryAdd(started.Id, world.Time.Elapsed - started.Uptime);
            }

            if (
                change is { Old: SwarmTask { DesiredState: TaskState.Ready }, New: SwarmTask { DesiredState: TaskState.Running } next }
                && _recent.Any(recent =>
                    !OthersOf(recent.View, commit, next).Any(other => other.Id != next.PredecessorId && IsTrusted(recent.View, other))
                )
            )
            {
                _startedBeside.Add(next.Id);
            }

            if (
                change is not { Old: SwarmTask { JobIteration: null } old, New: SwarmTask { DesiredState: TaskState.Shutdown } task }
                || !Serves(old)
            )
            {
                continue;
            }

            if (!_recent.Any(recent => MayStop(recent.View, old)))
            {
                yield return $"law 13: the serving task {task.Name} on {task.NodeId} was stopped: {task.Status.Error}";
            }
            else if (!_recent.Any(recent => OthersOf(recent.View, commit, old).Any() || MayEndService(recent.View, old)))
            {
                yield return $"law 20: {task.Name} was the last task that served: {task.Status.Error}";
            }
            else if (!_recent.Any(recent => KeepsProof(recent.View, commit, old) || MayEndService(recent.View, old)))
            {
                yield return $"law 32: {task.Name} was the last proven task: {task.Status.Error}";
            }
            else if (task.Status.Error.Length == 0)
            {
                yield return $"law 13: the stopped task {task.Name} does not say why";
            }
        }
    }

    private static bool Serves(SwarmTask task) => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running };

    /// <summary>Returns the tasks that serve beside one, and that a commit does not stop.</summary>
    private static IEnumerable<SwarmTask> OthersOf(StoreView view, StoreCommit commit, SwarmTask task) =>
        view.TasksOfService(task.ServiceId)
            .Where(other => other.Id != task.Id && Serves(other) && other.Status.IsUp)
            .Where(other => view.Nodes.Find(other.NodeId)?.Status.State == NodeState.Ready)
            .Where(other => !commit.Changes.Any(change => change.New is SwarmTask now && now.Id == other.Id && !Serves(now)));

    private bool KeepsProof(StoreView view, StoreCommit commit, SwarmTask stopped)
    {
        if (view.Services.Find(stopped.ServiceId) is not { } service)
        {
            return true;
        }

        var isRollback = service.UpdateStatus?.State == UpdateState.RollbackStarted;
        var monitor = (isRollback ? service.Spec.Rollback : service.Spec.Update)?.Monitor ?? TimeSpan.MaxValue;
        var needed = new[] { monitor, TimeSpan.FromSeconds(isRollback ? 1 : 5) }.Min();
        return AgeOf(stopped) < TimeSpan.FromSeconds(6)
            || OthersOf(view, commit, stopped).Any(other => AgeOf(other) + CommitTime >= needed);

        TimeSpan AgeOf(SwarmTask task) => world.Time.Elapsed - _upSince.GetValueOrDefault(task.Id);
    }

    private static bool IsTrusted(StoreView view, SwarmTask task) =>
        view.Services.Find(task.ServiceId) is { } service
        && service.History.StateOf(task.Revision) != RevisionState.Failed
        && !(service.Update?.To == task.Revision && service.Update.FailedSlots.Contains($"{task.Slot}"));

    private bool MayEndService(StoreView view, SwarmTask task)
    {
        var node = view.Nodes.Find(task.NodeId);
        if (view.Services.Find(task.ServiceId) is not { } service || node?.Status.State != NodeState.Ready || DataLeaves(view, task))
        {
            return true;
        }

        var isDrained = node.Spec.Availability == NodeAvailability.Drain || !Suits(node, task.Spec);
        var deadline = task.Slot == 0 ? TimeSpan.Zero : Deadlines.OfDrain(service.Spec);
        if (!task.Status.IsUp || (isDrained && _changedAt.GetValueOrDefault(node.Id) + deadline <= world.Time.Elapsed))
        {
            return true;
        }

        var config = service.UpdateStatus?.State == UpdateState.RollbackStarted ? service.Spec.Rollback : service.Spec.Update;
        var slots = view.TasksOfService(service.Id)
            .Where(other =>
                other is { DesiredState: <= TaskState.Running } and not { Status: { State: < TaskState.Assigned, Error.Length: > 0 } }
            )
            .Where(other => view.Nodes.Find(other.NodeId)?.Status.State != NodeState.Down)
            .DistinctBy(other => other.Slot > 0 ? $"{other.Slot}" : other.NodeId);
        return config?.Parallelism == 0 || (ulong)slots.Count() <= (config?.Parallelism ?? 1);
    }

    private bool MayStop(StoreView view, SwarmTask task)
    {
        if (
            view.Services.Find(task.ServiceId) is not { } service
            || view.Nodes.Find(task.NodeId) is not { Status.State: not NodeState.Disconnected } node
            || DataLeaves(view, task)
        )
        {
            return true;
        }

        var others = view.TasksOfService(service.Id)
            .Where(other => other.Id != task.Id && other.DesiredState <= TaskState.Running)
            .ToList();
        var successors = others.FindAll(other => other.Slot == task.Slot && (task.Slot > 0 || other.NodeId == task.NodeId));
        var isDrained = node.Spec.Availability == NodeAvailability.Drain || !Suits(node, task.Spec);
        if (
            successors.Exists(Serves)
            || (isDrained && (task.Slot == 0 || _changedAt.GetValueOrDefault(node.Id) + DrainTime <= world.Time.Elapsed))
        )
        {
            return true;
        }

        if (task.Slot == 0 && !Suits(node, service.Spec.Task))
        {
            return others.Exists(other => Serves(other) && Suits(view.Nodes.Find(other.NodeId)!, service.Spec.Task));
        }

        // RolloutLaws counts the slots. A successor on a full network needs the address of its predecessor before all else.
        var config = service.UpdateStatus?.State == UpdateState.RollbackStarted ? service.Spec.Rollback : service.Spec.Update;
        var isUpdated =
            service.Update is { Phase: UpdatePhase.Running }
            || (service.Update?.Phase == UpdatePhase.Completed && task.Revision != service.Update.To);

        // Tasks that are replaced all at once stop when the group is prepared, even if some successors still lack room.
        var prepared = config?.Parallelism == 0 && successors.Exists(next => next.IsPending) ? others : successors;
        return (isDrained || isUpdated)
            && (config?.Order != UpdateOrder.StartFirst || !task.Spec.Container.Mounts.IsEmpty)
            && prepared.Exists(next =>
                next.Status is { State: TaskState.Ready or TaskState.Starting } or { Obstacle: TaskObstacle.Allocation }
            );
    }

    private static bool Suits(Node node, TaskSpec spec) =>
        Constraint.Parse(spec.Placement.Constraints, out _)!.Value.All(one => one.IsSatisfiedBy(node));

    private static bool DataLeaves(StoreView view, SwarmTask task) =>
        view.Volumes.Any(volume =>
            NamedVolume.IsMountedBy(task, volume.Name)
            && (volume.Move is { IsStopping: true } || volume.PendingCopyId.Length > 0 || volume.NodeId != task.NodeId)
        );
}
