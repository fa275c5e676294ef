using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Restart;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>Answers questions about a service and its tasks at one moment. It writes nothing, and sets no timer.</summary>
internal class ServiceFacts(StoreView view, Service service, OvercommittedNodes overcommitted, DateTimeOffset termStart, DateTimeOffset now)
{
    private readonly SpecDrift _drift = new(view, service);
    private readonly MisplacedTasks _misplaced = new(view, service, overcommitted);

    internal StoreView View { get; } = view;

    internal VolumeMap Volumes { get; } = new(view);

    internal Service Service { get; } = service;

    internal DateTimeOffset Now { get; } = now;

    internal SwarmTask[] Tasks { get; } = [.. view.TasksOfService(service.Id)];

    /// <summary>All slots that have tasks which are not being removed.</summary>
    internal SortedList<SlotKey, Slot> Slots => field ??= Slot.Of(Tasks, Service.Spec.Mode);

    internal UpdateTerms Update { get; } = new(service);

    internal ProvenTasks Proven { get; } = new(view, service, now);

    /// <summary>The first moment at which one of the answers that were given changes by time alone.</summary>
    internal DateTimeOffset? Deadline { get; private set; }

    /// <summary>Returns the same facts with a <see cref="Deadline"/> of their own.</summary>
    internal ServiceFacts Anew()
    {
        var copy = (ServiceFacts)MemberwiseClone();
        copy.Deadline = null;
        return copy;
    }

    internal void ExpireAt(DateTimeOffset? time) => Deadline = time < Deadline ? time : Deadline ?? time;

    /// <summary>Returns whether <paramref name="wait"/> has passed since <paramref name="since"/>, a timestamp of the store.</summary>
    internal bool HasPassed(DateTimeOffset since, TimeSpan wait)
    {
        var hasPassed = since + wait <= Now;
        ExpireAt(hasPassed ? null : since + wait);
        return hasPassed;
    }

    /// <inheritdoc cref="ServingTasks.Serves"/>
    internal bool Serves(SwarmTask task) => ServingTasks.Serves(View, task);

    /// <summary>A new leader does not know what has happened to the tasks, so it first gives the nodes the time to report.</summary>
    private bool HasHeardNodes() => HasPassed(termStart, Update.ShortWatch);

    internal bool HasServedFor(SwarmTask task, TimeSpan time) => Serves(task) && HasPassed(task.Meta.UpdatedAt, time) && HasHeardNodes();

    /// <summary>Returns whether the task is proven, and all others that serve are too young for that.</summary>
    internal bool IsLastProven(SwarmTask task, Func<SwarmTask, bool> isLeaving) =>
        Proven.TimeToKeep(task, isLeaving) is { } time && !(HasPassed(Now, time) && HasHeardNodes());

    /// <summary>Returns whether the current revision has worked in the slot for this long, or has done its work there.</summary>
    internal bool IsSteady(Slot slot, TimeSpan time) =>
        slot.LastHolder is { } last && !HasDrifted(last) && (HasServedFor(last, time) || (Update.ExpectsExit && HasCompleted(slot)));

    internal bool HasCompleted(Slot slot) => slot.LastEnded is { Status.State: TaskState.Complete } last && !HasDrifted(last);

    internal bool IsStable(SwarmTask task) => Service.History.StateOf(task.Revision) == RevisionState.Stable;

    /// <summary>The number of the slot that keeps its anonymous volumes, if there is one.</summary>
    internal ulong[] KeepingSlots => field ??= [.. AnonymousVolumes.KeptBy(Volumes, Service).Take(1).Select(volume => volume.Mount.Slot)];

    /// <summary>Ranks a slot for each choice among them. Those with the lowest rank are updated and removed first.</summary>
    internal (bool Serves, RevisionState? State) RankOf(Slot slot) =>
        (slot.Live.Any(Serves), slot.Live.Max(RevisionState? (task) => Service.History.StateOf(task.Revision) ?? RevisionState.OnTrial));

    internal bool MayRestart(Slot slot, SwarmTask last) =>
        !NodeHealth.EndedByItself(last)
        || RestartRules.Allows(PolicyOf(last), last, slot.Tasks)
        || (!HasDrifted(last) && RestartRules.KeepsItsAttempt(Service.Spec, last, slot.Tasks));

    /// <summary>Returns the nodes that could take such a task now.</summary>
    internal IEnumerable<Node> NodesFor(SwarmTask task)
    {
        var filters = new FilterPipeline(TaskNeeds.Of(View, task));
        return View.Nodes.Where(node => filters.Accepts(NodeInfo.Of(View, node)));
    }

    /// <summary>
    /// Returns whether the scheduler has found no node for the task, and no move of its data is about to change that. A task that waits for
    /// an address counts too, unless its slot has one to pass on.
    /// </summary>
    internal bool IsUnplaceable(SwarmTask task) =>
        task.Status.Obstacle switch
        {
            TaskObstacle.Allocation => task is { SlotHadNode: false, Status.State: TaskState.New },
            TaskObstacle.NoNode or TaskObstacle.VolumeData or TaskObstacle.VolumeSearch or TaskObstacle.FailedMove => task.IsPending
                && Volumes.Of(task).All(volume => volume is { Move: null, PendingCopyId.Length: 0 }),
            _ => false,
        };

    internal bool IsHopeless(SwarmTask successor) => successor.Status.State.IsTerminal() || IsUnplaceable(successor);

    /// <param name="model">Another task, or <c>null</c> for the service's current spec.</param>
    internal bool HasSpecOf(SwarmTask task, SwarmTask? model) =>
        model is not null && HasDrifted(model) ? task.SpecVersion == model.SpecVersion : !HasDrifted(task);

    /// <summary>A job's policy can change during a run. A task that keeps an earlier spec also keeps its policy.</summary>
    internal RestartPolicy PolicyOf(SwarmTask task) => HasDrifted(task) ? task.Spec.Restart : RestartRules.PolicyOf(Service.Spec);

    /// <summary>Returns whether the task was created from a spec that differs from the current one.</summary>
    internal bool HasDrifted(SwarmTask task) => _drift.HasDrifted(task);

    /// <inheritdoc cref="SpecDrift.IsOutdated"/>
    internal bool IsOutdated(SwarmTask waiting) => _drift.IsOutdated(waiting);

    /// <summary>Returns whether a new task should replace this one, as in an update.</summary>
    internal bool IsStale(SwarmTask task) => task.IsRelocating || HasDrifted(task);

    /// <inheritdoc cref="MisplacedTasks.ReasonOf"/>
    internal string? MisplacementOf(SwarmTask task) => _misplaced.ReasonOf(task) ?? StuckTasks.ReasonToLeave(this, task);

    /// <summary>Returns whether the task's node is drained, or no longer suits it.</summary>
    internal bool MustLeave(SwarmTask placed) =>
        NodeHealth.IsDrained(View.Nodes.Find(placed.NodeId)!) || MisplacementOf(placed) is not null;

    internal bool IsStopped(SwarmTask task) => NodeHealth.IsStopped(View, task) || StuckTasks.IsOverdue(this, task);

    internal bool AreOthersStopped(Slot slot, SwarmTask except) => slot.Tasks.All(task => task.Id == except.Id || IsStopped(task));
}
