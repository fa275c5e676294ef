using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>One reconciliation of one service: the changes that are decided on from its facts.</summary>
internal sealed class ServicePass(
    StoreView view,
    Service service,
    ChangeBatch batch,
    TaskFactory factory,
    OvercommittedNodes overcommitted,
    DateTimeOffset termStart,
    DateTimeOffset now
) : ServiceFacts(view, service, overcommitted, termStart, now)
{
    private readonly HashSet<string> _touched = new(StringComparer.Ordinal);
    private readonly int _changesBefore = batch.Transaction.Count;
    private bool? _hasTaskThatStays;

    internal ChangeBatch Batch { get; } = batch;

    /// <summary>Existing slots to keep.</summary>
    internal List<Slot> Kept { get; } = [];

    /// <summary>Whether the pass has decided on a change, so that another one follows.</summary>
    internal bool HasActed => Batch.Transaction.Count > _changesBefore || Batch.Overflowed;

    internal IEnumerable<SwarmTask> StoppingTasks =>
        Kept.SelectMany(slot => slot.Tasks).Where(task => task.DesiredState > TaskState.Running && !IsStopped(task));

    /// <summary>Whether a task serves on a node that it need not leave.</summary>
    private bool HasTaskThatStays =>
        _hasTaskThatStays ??= Slots.Values.SelectMany(slot => slot.Live).Where(Serves).Any(task => !MustLeave(task));

    /// <summary>
    /// Returns whether this pass has already changed the task. A transaction can write an object only once.
    /// </summary>
    internal bool IsTouched(SwarmTask task) => _touched.Contains(task.Id);

    /// <inheritdoc cref="ServingTasks.IsLast"/>
    internal bool IsLast(SwarmTask task) => ServingTasks.IsLast(View, Service, task, isLeaving: IsTouched);

    /// <inheritdoc cref="ServiceFacts.IsLastProven"/>
    internal bool IsLastProven(SwarmTask task) => IsLastProven(task, isLeaving: IsTouched);

    internal void Start(SlotKey slot, TaskState desired, SwarmTask? model = null)
    {
        var task = NewTask(slot, desired, model);

        // A global service has no task on a node that shuts down or is drained, and takes its place again when the node returns.
        if (
            View.Nodes.Find(slot.NodeId) is { } node
            && Slots.GetValueOrDefault(slot)?.LastHolder is { } last
            && last.JobIteration == task.JobIteration
        )
        {
            var heir = KeptPlaces.Inherit(View, task, last);
            var isFree = heir.KeptPlace is not null && new FilterPipeline(new(last)).Accepts(NodeInfo.Of(View, node));
            task = isFree ? heir : task;
        }

        Batch.Create(task);
    }

    internal void Add(SlotKey slot, SwarmTask? model) => Start(slot, Update.IsAllAtOnce ? TaskState.Ready : TaskState.Running, model);

    internal SwarmTask NewSuccessor(Slot slot, TaskState desired, SwarmTask? model) =>
        NewTask(slot.Key, desired, model) with
        {
            PredecessorId = slot.Holder!.Id,
        };

    /// <summary>Lets a waiting task start.</summary>
    internal void Release(SwarmTask task)
    {
        if (task.DesiredState == TaskState.Ready)
        {
            Write(task with { DesiredState = TaskState.Running, DelayedSince = null });
        }
    }

    internal void Stop(SwarmTask task, string reason) => Write(WithStopOrder(task, reason));

    /// <summary>Stops the holder in favour of its successor, which keeps the place until it has a node, unless it is to move.</summary>
    internal void HandOver(Slot slot, string reason)
    {
        var heir = KeptPlaces.Inherit(View, slot.Successor!, slot.Holder!);
        if (
            heir is not { Status.State: < TaskState.Assigned, KeptPlace: not null }
            || slot.Holder is { IsRelocating: true, Status.IsUp: true }
        )
        {
            Stop(slot.Holder!, reason);
        }
        else if (Batch.HasRoom(2))
        {
            Stop(slot.Holder!, reason);
            Write(heir);
        }
    }

    /// <summary>Stops a successor. One that has neither started nor failed has nothing to show, and leaves no history.</summary>
    internal void Withdraw(SwarmTask successor, string reason)
    {
        var isUnused = successor.DesiredState == TaskState.Ready && !successor.Status.State.IsTerminal();
        var stopped = successor.Stopped(reason);
        Write(isUnused ? NeverReleased.Mark(stopped) : stopped with { IsWithdrawn = true });
    }

    /// <summary>Gives a slot a new holder, in one transaction. A successor then follows the new one.</summary>
    internal void Replace(Slot slot, string reason, TaskState desired, SwarmTask? model)
    {
        if (!Batch.HasRoom(slot.Successor is null ? 2 : 3) || !_touched.Add(slot.Holder!.Id))
        {
            return;
        }

        var replacement = KeptPlaces.Inherit(View, NewTask(slot.Key, desired, model), slot.Holder);
        Batch.Replace(WithStopOrder(slot.Holder, reason), replacement);
        if (slot.Successor is { } next)
        {
            Write(next with { PredecessorId = replacement.Id });
        }
    }

    internal void Stop(IEnumerable<SwarmTask> tasks, string reason, TaskState desired = TaskState.Shutdown)
    {
        foreach (var task in tasks.Where(task => task.DesiredState < desired))
        {
            Write(WithStopOrder(task, reason, desired));
        }
    }

    internal void Remove(Slot slot) => Stop(slot.Tasks, StopReasons.ScaledDown, TaskState.Remove);

    /// <summary>Only the first change of a task in a pass takes effect.</summary>
    internal void Write(SwarmTask changed)
    {
        if (_touched.Add(changed.Id))
        {
            Batch.Update(changed);
        }
    }

    /// <summary>The order to stop would hide that a task was never released, and a job or a switch would wait for it in vain.</summary>
    private SwarmTask WithStopOrder(SwarmTask task, string reason, TaskState desired = TaskState.Shutdown)
    {
        var isUnused = task is { DesiredState: TaskState.Ready, Status.State: >= TaskState.Assigned and <= TaskState.Ready };
        if (isUnused && (Service is { Job: not null, Run: null } || new VolumeMap(View).Of(task).Any(volume => volume.Lease is not null)))
        {
            return NeverReleased.Mark(task.Stopped(reason));
        }

        return task.Stopped(reason, desired);
    }

    private SwarmTask NewTask(SlotKey slot, TaskState desired, SwarmTask? model)
    {
        var task = factory.New(Service, slot, desired, View.TimeOfDay(Now), model);
        if (Slots.GetValueOrDefault(slot)?.LastHolder is not { } last)
        {
            return task;
        }

        task = AddressClaims.Inherit(task, last);
        task = task with { IsProvisional = IsInBlackout(last) || last is { IsProvisional: true, IsRelocating: true } };
        if (!HasSpecOf(last, model))
        {
            return task;
        }

        if (NodeHealth.EndedByItself(last))
        {
            var end = new TaskEnd
            {
                NodeId = last.NodeId,
                Status = last.Status with { Output = "" },
                Uptime = last.Uptime,
                LateCrashes = LateCrashes.After(last),
            };
            return task with { Restarts = last.Restarts + 1, EarlierEnd = end, DelayedSince = desired == TaskState.Ready ? Now : null };
        }

        // A task that was still waiting for its restart passes that wait on.
        return last.DelayedSince is null
            ? task
            : task with
            {
                Restarts = last.Restarts,
                EarlierEnd = last.EarlierEnd,
                DelayedSince = last.DelayedSince,
                DesiredState = TaskState.Ready,
            };
    }

    /// <summary>Returns whether the task has lost its node along with most other nodes, or with all others of its service.</summary>
    private bool IsInBlackout(SwarmTask task) =>
        View.Nodes.Find(task.NodeId)?.Status is { } status
        && (status.State is NodeState.Down or NodeState.Disconnected || task.Status.IsExitUnknown)
        && Service.Spec.Mode == ServiceMode.Replicated
        && (status.IsAwaited || !HasTaskThatStays);
}
