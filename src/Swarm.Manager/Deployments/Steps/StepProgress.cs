using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>How far a service is from its spec.</summary>
/// <param name="Done">The slots that run the current revision, or in which a job has completed.</param>
internal sealed record StepProgress(int Done, int Wanted)
{
    private const int ShortId = 12;

    /// <summary>What keeps it from going on. It is <c>null</c> if nothing is known, or while a task is being tried.</summary>
    internal string? Problem { get; init; }

    /// <summary>Nothing is being tried again, or that cannot help.</summary>
    internal bool IsFinal { get; init; }

    /// <summary>It runs a job, pulls an image, moves a volume, or is in an update with its own deadline.</summary>
    internal bool IsBusy { get; init; }

    /// <summary>Why a task that began with empty data is not healthy yet, or <c>null</c>.</summary>
    internal string? FirstStart { get; private init; }

    /// <summary>The last task that has failed, in a slot that is not done.</summary>
    internal SwarmTask? Failed { get; private init; }

    /// <summary>When the last of the slots that are done became so.</summary>
    internal DateTimeOffset DoneAt { get; private init; }

    internal bool IsComplete => Done >= Wanted;

    internal static StepProgress Of(StoreView view, Service service)
    {
        var (drift, isJob) = (new SpecDrift(view, service), service.Job is not null);
        var slots = ServiceTrouble
            .SlotsOf(view, service)
            .Select(slot => slot.Where(task => !drift.HasDrifted(task)).OrderByDescending(IsMeantToRun).ToList())
            .Where(slot =>
                slot is [{ Status.State: not (TaskState.Shutdown or TaskState.Orphaned) }, ..] || (isJob && slot.Exists(HasFailed))
            )
            .ToList();
        var proofs = slots.Select(slot => ProofOf(view, service, slot)).OfType<SwarmTask>().ToList();
        var open = slots.FindAll(slot => ProofOf(view, service, slot) is null);
        var problems = open.ConvertAll(slot => ProblemOf(view, slot, isJob));
        var isOver = service.Job is { IsHeld: true } && !StackJobs.IsRunning(view, service);
        return new(proofs.Count, WantedOf(view, service, slots.Count))
        {
            Problem = isOver ? problems.Find(text => text is not null) ?? "its run has ended" : FirstIfAll(problems),
            IsFinal = isOver || !open.Exists(slot => IsMeantToRun(slot[0])) || open.Exists(slot => slot.Exists(IsOffline)),
            IsBusy =
                isJob || open.Exists(slot => slot[0].Status is { State: TaskState.Preparing } or { Obstacle: TaskObstacle.VolumeMove }),
            FirstStart = open.Select(slot => slot[0].Status).FirstOrDefault(status => status.Obstacle == TaskObstacle.FirstStart)?.Error,
            Failed = open.SelectMany(slot => slot).Where(HasFailed).MaxBy(task => task.Meta.CreatedAt),
            DoneAt = proofs.Select(task => task.Meta.UpdatedAt).DefaultIfEmpty().Max(),
        };

        static string? FirstIfAll(List<string?> problems) => problems.Contains(null) ? null : problems.FirstOrDefault();
        static bool IsOffline(SwarmTask task) => task.Status.Obstacle == TaskObstacle.Offline;
    }

    private static bool IsMeantToRun(SwarmTask task) => task.DesiredState <= TaskState.Running;

    private static bool HasFailed(SwarmTask task) => task.Status.State is TaskState.Failed or TaskState.Rejected;

    /// <summary>The nodes count, because the orchestrator may not have created their tasks yet.</summary>
    private static int WantedOf(StoreView view, Service service, int slots) =>
        service.Spec.Mode switch
        {
            ServiceMode.Replicated => int.CreateSaturating(service.Spec.Replicas),
            ServiceMode.ReplicatedJob => int.CreateSaturating(service.Spec.TotalCompletions),
            _ => Math.Max(slots, view.Nodes.Where(NodeHealth.TakesTasks).Count(EligibleNodes.Of(service.Spec.Task))),
        };

    /// <summary>Returns the task that shows a slot to be done. Compose files also have services that are meant to end.</summary>
    private static SwarmTask? ProofOf(StoreView view, Service service, List<SwarmTask> slot)
    {
        if (service.Job is not null)
        {
            return slot.Find(task => task.Status.State == TaskState.Complete);
        }

        return service.Spec.Task.Restart.Condition != RestartCondition.Any && slot[0].Status.State == TaskState.Complete
            ? slot[0]
            : slot.Find(task => task.DesiredState == TaskState.Running && ServiceTrouble.Runs(view, task));
    }

    /// <summary>Returns <c>null</c> if the slot may still succeed.</summary>
    private static string? ProblemOf(StoreView view, List<SwarmTask> slot, bool isJob)
    {
        var (newest, status) = (slot[0], slot[0].Status);
        if (IsMeantToRun(newest) && status is { State: < TaskState.Assigned, Error: [_, ..] })
        {
            return status.Obstacle == TaskObstacle.VolumeMove ? null : About(newest, status.Error);
        }

        if (!status.State.IsTerminal() && view.Nodes.Find(newest.NodeId) is { Status.State: NodeState.Down } down)
        {
            return About(newest, $"node {down.Description.Hostname} is down");
        }

        if (status.Obstacle == TaskObstacle.Network)
        {
            return About(newest, status.Message);
        }

        // A task that waits for its turn or has just started says nothing about the earlier ones.
        var isTried = !status.State.IsTerminal() && newest.DesiredState != TaskState.Ready && (isJob || status.State != TaskState.Running);
        if (isTried || slot.Find(NodeHealth.EndedByItself) is not { } ended)
        {
            return null;
        }

        const string exited = "container exited with status 0, and is restarted: if it should run once, write restart: \"no\"";
        return About(ended, HasFailed(ended) ? ended.Status.Cause : exited);
    }

    private static string About(SwarmTask task, string text) => $"task {string.Concat(task.Id.Take(ShortId))}: {text}";
}
