using Swarm.Manager.Loops;
using Swarm.Manager.Restart;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Volumes;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Slots;

/// <summary>One reconciliation of one service: its current state, and the changes decided on.</summary>
/// <param name="wakeIn">Requests another pass after the given time.</param>
internal sealed class ServicePass(
    StoreView view,
    Service service,
    ChangeBatch batch,
    TaskFactory factory,
    OvercommittedNodes overcommitted,
    DateTimeOffset termStart,
    DateTimeOffset now,
    Action<TimeSpan> wakeIn
)
{
    private readonly HashSet<string> _touched = new(StringComparer.Ordinal);
    private readonly SpecDrift _drift = new(view, service);
    private readonly MisplacedTasks _misplaced = new(view, service, overcommitted);
    private readonly int _changesBefore = batch.Transaction.Count;
    private bool? _hasTaskThatStays;

    internal StoreView View { get; } = view;

    internal VolumeMap Volumes { get; } = new(view);

    internal Service Service { get; } = service;

    internal DateTimeOffset Now { get; } = now;

    internal ChangeBatch Batch { get; } = batch;

    /// <summary>All slots that have tasks which are not being removed.</summary>
    internal SortedDictionary<SlotKey, Slot> Slots { get; } = Slot.Of(view, service);

    /// <summary>Existing slots to keep.</summary>
    internal List<Slot> Kept { get; } = [];

    internal UpdateTerms Update { get; } = new(service);

    /// <summary>Whether the pass has decided on a change, so that another one follows.</summary>
    internal bool HasActed => Batch.Transaction.Count > _changesBefore || Batch.Overflowed;

    /// <summary>Whether a task serves on a node that it need not leave.</summary>
    internal bool HasTaskThatStays =>
        _hasTaskThatStays ??= Serving.Any(task => !NodeHealth.IsDrained(View.Nodes.Find(task.NodeId)!) && MisplacementOf(task) is null);

    private IEnumerable<SwarmTask> Serving => Slots.Values.SelectMany(slot => slot.Live).Where(Serves);

    /// <summary>Returns whether the task runs and is healthy, on a node that is known to be alive.</summary>
    internal bool Serves(SwarmTask task) =>
        task.Status.IsUp && View.Nodes.Find(task.NodeId) is { Status.State: NodeState.Ready } node && !NodeHealth.HasLost(node, task);

    /// <summary>A new leader has not heard from the nodes yet, so it first gives them the time to report.</summary>
    internal bool HasServedFor(SwarmTask task, TimeSpan time) =>
        Serves(task) && HasPassed(task.Meta.UpdatedAt, time) && HasPassed(termStart, Update.ShortWatch);

    /// <summary>Returns whether the current revision has worked in the slot for this long, or has done its work there.</summary>
    internal bool IsSteady(Slot slot, TimeSpan time) =>
        slot.LastHolder is { } last && !HasDrifted(last) && (HasServedFor(last, time) || (Update.ExpectsExit && HasCompleted(slot)));

    internal bool HasCompleted(Slot slot) => slot.LastEnded is { Status.State: TaskState.Complete } last && !HasDrifted(last);

    internal bool IsStable(SwarmTask task) => Service.History.StateOf(task.Revision) == RevisionState.Stable;

    /// <summary>The number of the slot that keeps its anonymous volumes, if there is one.</summary>
    internal ulong[] KeepingSlots => field ??= AnonymousHome.Of(View, Service) is { } home ? [home.Slot] : [];

    /// <summary>Ranks a slot for each choice among them. Those with the lowest rank are updated and removed first.</summary>
    internal (bool Serves, bool IsStable) RankOf(Slot slot) => (slot.Live.Any(Serves), slot.Live.Any(IsStable));

    internal bool MayRestart(Slot slot, SwarmTask last) =>
        !NodeHealth.EndedByItself(last) || RestartRules.Allows(PolicyOf(last), last, slot.Tasks);

    /// <summary>Returns the nodes that could take such a task now.</summary>
    internal IEnumerable<Node> NodesFor(SwarmTask task)
    {
        var filters = new FilterPipeline(TaskNeeds.Of(View, task));
        return View.Nodes.Where(node => filters.Accepts(NodeInfo.Of(node, View.TasksOnNode(node.Id))));
    }

    /// <summary>Returns whether the scheduler has found no node for the task, and no move of its data is about to change that.</summary>
    internal bool IsUnplaceable(SwarmTask task) =>
        task.Status is { State: TaskState.Pending, Error.Length: > 0 }
        && Volumes.Of(task).All(volume => volume is { Move: null, PendingCopyId.Length: 0 });

    /// <param name="model">Another task, or <c>null</c> for the service's current spec.</param>
    internal bool HasSpecOf(SwarmTask task, SwarmTask? model) =>
        model is not null && HasDrifted(model) ? task.SpecVersion == model.SpecVersion : !HasDrifted(task);

    /// <summary>A job's policy can change during a run. A task that keeps an earlier spec also keeps its policy.</summary>
    internal RestartPolicy PolicyOf(SwarmTask task) => HasDrifted(task) ? task.Spec.Restart : Service.Spec.Task.Restart;

    /// <summary>Returns whether the task was created from a spec that differs from the current one.</summary>
    internal bool HasDrifted(SwarmTask task) => _drift.HasDrifted(task);

    /// <inheritdoc cref="SpecDrift.IsOutdated"/>
    internal bool IsOutdated(SwarmTask waiting) => _drift.IsOutdated(waiting);

    /// <summary>Returns whether a new task should replace this one, as in an update.</summary>
    internal bool IsStale(SwarmTask task) => task.IsRelocating || HasDrifted(task);

    /// <inheritdoc cref="MisplacedTasks.ReasonOf"/>
    internal string? MisplacementOf(SwarmTask task) => _misplaced.ReasonOf(task) ?? StuckTasks.ReasonToLeave(this, task);

    /// <summary>
    /// Returns whether this pass has already changed the task. A transaction can write an object only once.
    /// </summary>
    internal bool IsTouched(SwarmTask task) => _touched.Contains(task.Id);

    /// <summary>
    /// Returns whether <paramref name="wait"/> has passed since <paramref name="since"/>, a timestamp of the store. If
    /// not, requests another pass at that time.
    /// </summary>
    internal bool HasPassed(DateTimeOffset since, TimeSpan wait)
    {
        var left = since + wait - Now;
        if (left <= TimeSpan.Zero)
        {
            return true;
        }

        wakeIn(left);
        return false;
    }

    internal void WakeIn(TimeSpan wait) => wakeIn(wait);

    internal bool IsStopped(SwarmTask task) => NodeHealth.IsStopped(View, task) || StuckTasks.IsOverdue(this, task);

    internal bool AreOthersStopped(Slot slot, SwarmTask except) => slot.Tasks.All(task => task.Id == except.Id || IsStopped(task));

    internal void Start(SlotKey slot, TaskState desired, SwarmTask? model = null) => Batch.Create(NewTask(slot, desired, model));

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

    internal void Stop(SwarmTask task, string reason) => Write(task.Stopped(reason));

    /// <summary>Stops a successor. One that has neither started nor failed has nothing to show, and leaves no history.</summary>
    internal void Withdraw(SwarmTask successor, string reason)
    {
        var isUnused = successor.DesiredState == TaskState.Ready && !successor.Status.State.IsTerminal();
        Write(successor.Stopped(reason, isUnused ? TaskState.Remove : TaskState.Shutdown) with { IsWithdrawn = true });
    }

    /// <summary>Gives a slot a new holder, in one transaction. A successor then follows the new one.</summary>
    internal void Replace(Slot slot, string reason, TaskState desired, SwarmTask? model)
    {
        if (!Batch.HasRoom(3) || !_touched.Add(slot.Holder!.Id))
        {
            return;
        }

        var replacement = NewTask(slot.Key, desired, model);
        Batch.Replace(slot.Holder.Stopped(reason), replacement);
        if (slot.Successor is { } next)
        {
            Write(next with { PredecessorId = replacement.Id });
        }
    }

    internal void Stop(IEnumerable<SwarmTask> tasks, string reason, TaskState desired = TaskState.Shutdown)
    {
        foreach (var task in tasks.Where(task => task.DesiredState < desired))
        {
            Write(task.Stopped(reason, desired));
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

    private SwarmTask NewTask(SlotKey slot, TaskState desired, SwarmTask? model)
    {
        var task = factory.New(Service, slot, desired, View.TimeOfDay(Now), model);
        if (Slots.GetValueOrDefault(slot)?.LastHolder is not { } last)
        {
            return task;
        }

        task = task with { IsProvisional = IsInBlackout(last) || last is { IsProvisional: true, IsRelocating: true } };
        if (!HasSpecOf(last, model))
        {
            return task;
        }

        if (NodeHealth.EndedByItself(last))
        {
            return task with { Restarts = last.Restarts + 1, DelayedSince = desired == TaskState.Ready ? Now : null };
        }

        // A task that was still waiting for its restart passes that wait on.
        return last.DelayedSince is null
            ? task
            : task with
            {
                Restarts = last.Restarts,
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
