using Swarm.Manager.Loops;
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
    DateTimeOffset now,
    Action<TimeSpan> wakeIn
)
{
    /// <summary>
    /// Clock difference between two leaders that is tolerated. A larger one means that the clock was set back.
    /// </summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    private readonly HashSet<string> _touched = new(StringComparer.Ordinal);
    private readonly SpecDrift _drift = new(view, service);
    private readonly MisplacedTasks _misplaced = new(view, service, overcommitted);

    internal StoreView View { get; } = view;

    internal VolumeMap Volumes { get; } = new(view);

    internal Service Service { get; } = service;

    internal DateTimeOffset Now { get; } = now;

    internal ChangeBatch Batch { get; } = batch;

    /// <summary>All slots that have tasks which are not being removed.</summary>
    internal SortedDictionary<SlotKey, Slot> Slots { get; } = Slot.Of(view, service);

    /// <summary>Existing slots to keep.</summary>
    internal List<Slot> Kept { get; } = [];

    /// <summary>Returns whether the task was created from a spec that differs from the current one.</summary>
    internal bool HasDrifted(SwarmTask task) => _drift.HasDrifted(task);

    /// <inheritdoc cref="SpecDrift.IsOutdated"/>
    internal bool IsOutdated(SwarmTask waiting) => _drift.IsOutdated(waiting);

    /// <summary>Returns whether a new task should replace this one, as in an update.</summary>
    internal bool IsStale(SwarmTask task) => task.IsRelocating || HasDrifted(task);

    /// <inheritdoc cref="MisplacedTasks.ReasonOf"/>
    internal string? MisplacementOf(SwarmTask task) => _misplaced.ReasonOf(task);

    /// <summary>
    /// Returns whether this pass has already changed the task. A transaction can write an object only once.
    /// </summary>
    internal bool IsTouched(SwarmTask task) => _touched.Contains(task.Id);

    /// <summary>
    /// Returns whether <paramref name="wait"/> has passed since <paramref name="since"/>, a timestamp of the store. If
    /// not, requests another pass at that time. Timestamps in the future mean that the clock was set back, and are not
    /// waited for.
    /// </summary>
    internal bool HasPassed(DateTimeOffset since, TimeSpan wait)
    {
        var left = since + wait - Now;
        if (left <= TimeSpan.Zero || since > Now + ClockTolerance)
        {
            return true;
        }

        wakeIn(left);
        return false;
    }

    internal void WakeIn(TimeSpan wait) => wakeIn(wait);

    internal void Start(SlotKey slot, TaskState desired) => Batch.Create(NewTask(slot, desired));

    internal void SetDesiredState(SwarmTask task, TaskState desired)
    {
        if (task.DesiredState != desired && _touched.Add(task.Id))
        {
            Batch.Update(task with { DesiredState = desired });
        }
    }

    /// <summary>Stops a task. If its node is no longer suitable, its status says why.</summary>
    internal void Stop(SwarmTask task)
    {
        if (task.DesiredState < TaskState.Shutdown && _touched.Add(task.Id))
        {
            Batch.Update(WithShutdown(task));
        }
    }

    /// <summary>Stops <paramref name="old"/> and starts a new task in its slot, in one transaction.</summary>
    internal void Replace(SwarmTask old, SlotKey slot, TaskState desired)
    {
        if (_touched.Add(old.Id))
        {
            Batch.Replace(WithShutdown(old), NewTask(slot, desired));
        }
    }

    internal void Remove(Slot slot)
    {
        foreach (var task in slot.Tasks)
        {
            SetDesiredState(task, TaskState.Remove);
        }
    }

    internal bool IsStopped(SwarmTask task) => NodeHealth.IsStopped(View, task);

    private SwarmTask NewTask(SlotKey slot, TaskState desired)
    {
        var task = factory.New(Service, slot, desired, Now);
        return Slots.GetValueOrDefault(slot)?.Newest is { } last && NodeHealth.EndedByItself(last) && !HasDrifted(last)
            ? task with
            {
                Restarts = last.Restarts + 1,
            }
            : task;
    }

    private SwarmTask WithShutdown(SwarmTask task) =>
        MisplacementOf(task) is { } reason && !task.Status.State.IsTerminal()
            ? task with
            {
                DesiredState = TaskState.Shutdown,
                Status = task.Status with { Error = reason },
            }
            : task with
            {
                DesiredState = TaskState.Shutdown,
            };
}
