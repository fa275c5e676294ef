using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Cron;

/// <summary>What a run is: an iteration of a job, or a forced update of any other service.</summary>
internal static class CronRuns
{
    /// <summary>Limits the size of the history, which is part of the service's record.</summary>
    private const int MaxErrorLength = 300;

    private const string Author = "schedule";

    internal static long IterationOf(Service service) => service.Job?.Iteration ?? unchecked((long)service.Spec.Task.ForceUpdate);

    /// <summary>The new version of the spec also makes the restart policy count the attempts of this run alone.</summary>
    internal static Service Start(Service service, DateTimeOffset now)
    {
        service = OlderServices.Adopted(service);
        if (service.Job is { } job)
        {
            job = job with { Iteration = job.Iteration + 1, LastExecution = now, IsHeld = false };
            return Revisions.Change(service, service.Spec, Author, now) with { Job = job };
        }

        return Revisions.Restart(service, Author, now);
    }

    internal static Service Stop(Service service)
    {
        if (service.Job is { } job)
        {
            return service with { Job = job with { IsHeld = true } };
        }

        service = OlderServices.Adopted(service);
        return service.With(service.Update! with { Phase = UpdatePhase.Paused, Wait = UpdateObstacle.None, Cause = UpdateCause.Schedule });
    }

    /// <summary>Returns why the service must not be restarted now. A restart would spread an update that was paused.</summary>
    internal static string? ObstacleOf(Service service) => RollingUpdate.Unfinished(service);

    /// <summary>Returns <c>null</c> while the run goes on.</summary>
    internal static (CronRunState State, string Message)? OutcomeOf(StoreView view, Service service, CronRun run)
    {
        if (service.Job is { } job)
        {
            return job.Iteration != run.Iteration ? (CronRunState.Replaced, "a forced update started another run")
                : job.IsHeld ? OutcomeOfJob(view, service)
                : null;
        }

        return service.UpdateStatus switch
        {
            { State: UpdateState.RollbackStarted or UpdateState.RollbackPaused or UpdateState.RollbackCompleted } status => (
                CronRunState.Failed,
                status.Message
            ),
            var status when status?.StartedAt != run.StartedAt => (CronRunState.Replaced, "another update took over"),
            { State: UpdateState.Completed }
                when !view.TasksOfService(service.Id).Any(task => task.Spec.ForceUpdate == service.Spec.Task.ForceUpdate) =>
                OutcomeWithoutTasks(service),
            { State: UpdateState.Completed, FailedSlots.IsEmpty: true } => (CronRunState.Succeeded, ""),
            { State: UpdateState.Completed or UpdateState.Paused } status => (CronRunState.Failed, status.Message),
            _ => null,
        };
    }

    /// <summary>Returns the error of the latest task of a job's current run that failed, or <c>null</c>.</summary>
    internal static string? LastError(StoreView view, Service service) =>
        TasksOf(view, service)
            .Where(task => task.Status.State is TaskState.Failed or TaskState.Rejected)
            .MaxBy(task => task.Meta.UpdatedAt)
            ?.Status.Error
            is { } error
            ? error[..Math.Min(error.Length, MaxErrorLength)]
            : null;

    private static (CronRunState, string) OutcomeOfJob(StoreView view, Service service)
    {
        var slots = TasksOf(view, service).GroupBy(task => SlotKey.Of(task, service.Spec.Mode)).ToList();
        var complete = (ulong)slots.Count(slot => slot.Any(task => task.Status.State == TaskState.Complete));
        var wanted = service.Spec.Mode.IsPerNode() ? (ulong)slots.Count : service.Spec.TotalCompletions;
        if (wanted == 0)
        {
            return OutcomeWithoutTasks(service);
        }

        return complete >= wanted
            ? (CronRunState.Succeeded, "")
            : (CronRunState.Failed, $"{complete} of {wanted} tasks completed: {LastError(view, service) ?? "the others lost their node"}");
    }

    private static (CronRunState, string) OutcomeWithoutTasks(Service service) =>
        Manager.Features.Cron.CronSettings.WhyEmpty(service.Spec) is { } reason
            ? (CronRunState.Skipped, reason)
            : (CronRunState.Failed, "no node is suitable");

    private static IEnumerable<SwarmTask> TasksOf(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Where(task => task.JobIteration == service.Job?.Iteration);
}
