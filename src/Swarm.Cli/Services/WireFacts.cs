using Swarm.Api.Wire;
using Swarm.Compose.Deployment;
using Swarm.Model.Convergence;
using Mode = Swarm.Model.ServiceMode;
using TaskState = Swarm.Model.TaskState;
using UpdateKind = Swarm.Model.UpdateKind;
using UpdateObstacle = Swarm.Model.UpdateObstacle;
using UpdatePhase = Swarm.Model.UpdatePhase;

namespace Swarm.Cli.Services;

/// <summary>Reads from the API's responses what the judge of convergence needs.</summary>
internal static class WireFacts
{
    /// <param name="tasks">Those of the current spec, and of a job's current run.</param>
    /// <param name="time">The leader's time.</param>
    internal static ConvergenceFacts Of(Service service, IReadOnlyList<TaskInspect> tasks, DateTimeOffset time)
    {
        var spec = service.Spec ?? new();
        var (mode, wanted) = spec.Mode switch
        {
            { ReplicatedJob: { } job } => (Mode.ReplicatedJob, int.CreateSaturating(job.TotalCompletions ?? 1)),
            { GlobalJob: not null } => (Mode.GlobalJob, service.EligibleNodes?.Count ?? 0),
            { Global: not null } => (Mode.Global, service.EligibleNodes?.Count ?? 0),
            _ => (Mode.Replicated, int.CreateSaturating(spec.Mode?.Replicated?.Replicas ?? 1)),
        };
        var isPerNode = mode is Mode.Global or Mode.GlobalJob;
        var slots = tasks
            .Where(task => task.DesiredState != "remove")
            .OrderByDescending(task => (task.Sequence, task.CreatedAt))
            .GroupBy(task => isPerNode ? task.NodeID : $"{task.Slot}")
            .Where(slot => !isPerNode || IsWantedOn(slot.Key, service, slot.First()))
            .Select(slot => slot.Select(Of).ToList())
            .ToList();
        var limits = TimeLimits.Of(
            Duration(spec.UpdateConfig?.Monitor),
            spec.Labels?.GetValueOrDefault(Model.UpdateDeadline.Label),
            Duration(spec.TaskTemplate?.ContainerSpec?.Healthcheck?.StartPeriod)
        );

        // Docker's daemon does not name the nodes, so only time shows that a global service gets no task.
        var mayGetTasks = isPerNode && service.EligibleNodes is null && time < Time(service.UpdatedAt) + limits.Monitor;
        var isOnNode = slots.Exists(slot => slot.Exists(task => task.State is >= TaskState.Assigned and <= TaskState.Running));
        var isAwaited = service.JobStatus is not null && tasks.Any(task => task.IsAwaited == true);
        return new(time, mode, wanted, slots)
        {
            Limits = limits,
            Update = UpdateOf(service.UpdateStatus, slots),
            IsStable = service.IsStable == true,
            MayEnd = spec.TaskTemplate?.RestartPolicy?.Condition is "none" or "on-failure",
            IsRunOver = service.JobStatus?.Held == true && !isOnNode,
            IsUpdateDue = mayGetTasks && slots.Count == 0,
            HasContainers = tasks.Any(HasContainer),
            UnknownOutcome = isAwaited ? "a task may still be running on a node that is down: swarm doctor names it" : null,
        };
    }

    internal static bool HasContainer(TaskInspect task) => task.Status?.State is "starting" or "running";

    /// <summary>The API's times are in UTC.</summary>
    internal static DateTimeOffset Time(DateTime time) => new(time.Ticks, TimeSpan.Zero);

    private static TimeSpan? Duration(long? nanoseconds) => nanoseconds is { } value ? TimeSpan.FromMicroseconds(value / 1000) : null;

    private static bool IsWantedOn(string? node, Service service, TaskInspect newest)
    {
        var isMeantToRun = newest.DesiredState is "ready" or "running" or "complete";
        var isEligible = service.EligibleNodes?.Contains(node) ?? service.JobStatus is not null;
        return isMeantToRun || isEligible;
    }

    private static TaskFacts Of(TaskInspect task)
    {
        // A job's task is shown with the desired state "complete", and one whose node is silent with "shutdown".
        var desired = task is { DesiredState: "complete" } or { IsAwaited: true } ? TaskState.Running : StateOf(task.DesiredState);
        var (state, error) = (StateOf(task.Status?.State), task.Status?.Err ?? "");
        return new(task.ID, state, desired)
        {
            CreatedAt = Time(task.CreatedAt),
            UpdatedAt = Time(task.UpdatedAt),
            IsUp = state == TaskState.Running && error.Length == 0,
            IsRestart = task.Restarts > 0,
            Obstacle = TaskObstacles.Of(task),
            Message = task.Status?.Message ?? "",
            Error = error,
            Cause = TaskErrors.Of(task) ?? "",
            DownNode = task.IsAwaited == true ? task.NodeID : null,
        };
    }

    private static TaskState StateOf(string? name) =>
        Enum.TryParse<TaskState>(name, ignoreCase: true, out var state) ? state : TaskState.New;

    private static UpdateFacts? UpdateOf(UpdateStatus? status, List<List<TaskFacts>> slots)
    {
        if (status is null)
        {
            return null;
        }

        var (wait, text) = WaitOf(status, slots);
        var kind = status.State is "rollback_started" or "rollback_paused" or "rollback_completed"
            ? UpdateKind.Rollback
            : UpdateKind.Update;
        var phase = status.State switch
        {
            "paused" or "rollback_paused" => UpdatePhase.Paused,
            "updating" when wait == UpdateObstacle.Promotion => UpdatePhase.Holding,
            "updating" or "rollback_started" => UpdatePhase.Running,
            _ => UpdatePhase.Completed,
        };
        return new(kind, phase, status.Message ?? "")
        {
            Wait = wait,
            WaitText = text,
            HasFailures = status.FailedSlots > 0,
            CompletedAt = status.CompletedAt is { } completed ? Time(completed) : null,
        };
    }

    private static (UpdateObstacle Wait, string Text) WaitOf(UpdateStatus status, List<List<TaskFacts>> slots)
    {
        if (status.Wait is { } name)
        {
            return (Enum.TryParse<UpdateObstacle>(name, out var known) ? known : UpdateObstacle.Other, status.Message ?? "");
        }

        // Docker's daemon has no revisions, and does not say what an update waits for.
        var unplaced = slots.Select(slot => slot[0]).FirstOrDefault(task => task is { State: < TaskState.Assigned, Error: [_, ..] });
        return status.ToRevision is null && unplaced is not null ? (UpdateObstacle.Placement, unplaced.Error) : (UpdateObstacle.None, "");
    }
}
