using Swarm.Manager.Loops;
using Swarm.Manager.Migrations;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Explains why a service lacks tasks, for `doctor` and `service ls`.</summary>
public static class ServiceTrouble
{
    internal const string Topic = "service";

    /// <summary>This many restarts in a row are a crash loop, if the last task has not settled.</summary>
    internal const int LoopRestarts = 2;

    /// <summary>A task is no news while it starts for this long, or once it has run for this long.</summary>
    internal static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(30);

    /// <summary>Also covers jobs, schedules and updates.</summary>
    internal static IEnumerable<Finding> AllOf(StoreView view, Service service, DateTimeOffset now) =>
        new[]
        {
            Of(view, service, now),
            OfWaitingJob(view, service) ?? OfSchedule(service) ?? OfJob(view, service, now),
            OfUpdate(view, service, now),
        }.OfType<Finding>();

    /// <summary>Returns <c>null</c> for a job, and for a service whose tasks run or have only just been created.</summary>
    internal static Finding? Of(StoreView view, Service service, DateTimeOffset now)
    {
        if (service.PendingDelete || service.Spec.Mode.IsJob())
        {
            return null;
        }

        var name = service.UniqueName;
        var isGlobal = service.Spec.Mode.IsPerNode();
        var slots = SlotsOf(view, service);
        if (isGlobal && slots.Count == 0 && service.Spec.Task.Placement.Constraints is { IsDefaultOrEmpty: false } constraints)
        {
            var none = $"service {name} has no task: no available node meets {string.Join(" and ", constraints)}";
            return Finding.Warning(Topic, none, "correct the constraints, or the labels of a node");
        }

        if (slots.Select(slot => CauseOf(view, slot, now)).OfType<Finding>().MaxBy(finding => finding.Level) is not { } cause)
        {
            return null;
        }

        var running = slots.Count(slot => slot.Exists(task => Runs(view, task)));
        return cause with { Text = $"service {name} runs {running} of {slots.Count} tasks: {cause.Text}" };
    }

    public static string? TextOf(StoreView view, Service service, DateTimeOffset now) => Of(view, service, now)?.Text;

    /// <summary>Returns <c>null</c> unless the service is a job that waits for a node that is down.</summary>
    internal static Finding? OfWaitingJob(StoreView view, Service service) =>
        JobTasks.WaitOf(view, service) is { } wait
            ? Finding.Failure(Topic, $"job {service.UniqueName} waits: {wait.Cause}", wait.Remedy)
            : null;

    private static Finding? OfJob(StoreView view, Service service, DateTimeOffset now)
    {
        if (service.Job is not { IsHeld: false })
        {
            return null;
        }

        var cause = SlotsOf(view, service)
            .Where(slot => !slot.Exists(task => task.Status.State == TaskState.Complete))
            .Select(slot => CauseOf(view, slot, now))
            .OfType<Finding>()
            .MaxBy(finding => finding.Level);
        return cause is null ? null : cause with { Text = $"job {service.UniqueName} has not completed: {cause.Text}" };
    }

    internal static Finding? OfSchedule(Service service)
    {
        var name = service.UniqueName;
        if (service.Cron is { Problem: { Length: > 0 } problem })
        {
            return Finding.Failure(Topic, $"the schedule of {name} is not followed: {problem}", "remove that cause, or correct its labels");
        }

        if (UnmetRunOf(service) is not { } run)
        {
            return null;
        }

        if (run.State == CronRunState.Failed)
        {
            var again = $"read swarm service logs {name}, remove the cause, and try again: swarm cron run {name}";
            return Finding.Failure(Topic, $"the last run of {name} failed: {run.Message}", again);
        }

        var advice = $"swarm cron history {name} shows why; the label {CronLabel.Name}.timeout stops a run that hangs";
        return Finding.Failure(Topic, $"a run of {name} was {$"{run.State}".ToLowerInvariant()}: {run.Message}", advice);
    }

    /// <summary>Returns the latest run that was due and did not succeed. Older managers recorded only the history.</summary>
    internal static CronRun? UnmetRunOf(Service service)
    {
        var ended = service.Cron?.Runs.LastOrDefault(run => run.State is CronRunState.Succeeded or CronRunState.Failed);
        return service.Cron?.Unmet ?? (ended?.State == CronRunState.Failed ? ended : null);
    }

    internal static string AdviceToCanaries(string? name) => $"swarm service promote {name}, or go back: swarm service rollback {name}";

    /// <summary>Gives only warnings, because the earlier tasks keep running.</summary>
    internal static Finding? OfUpdate(StoreView view, Service service, DateTimeOffset now)
    {
        var name = service.UniqueName;
        var wait = OlderServices.Adopted(service).Update?.Wait;
        var advice = service.UpdateStatus switch
        {
            { State: UpdateState.Paused } => $"update it again with a correction, or go back: swarm service rollback {name}",
            { State: UpdateState.RollbackPaused } => $"give it settings that work: swarm service update {name}",
            not null when wait == UpdateObstacle.Promotion => AdviceToCanaries(name),
            { State: UpdateState.Updating or UpdateState.RollbackStarted } when wait != UpdateObstacle.None && IsStuck() => AdviceToWaiting(
                name
            ),
            _ => null,
        };
        return advice is null ? null : Finding.Warning(Topic, $"service {name}: {service.UpdateStatus!.Message}", advice);

        bool IsStuck() =>
            now - service.Meta.UpdatedAt >= SettleTime
            || wait is UpdateObstacle.Placement or UpdateObstacle.Dependency or UpdateObstacle.Retry
            || view.TasksOfService(service.Id)
                .Any(task => task is { DesiredState: <= TaskState.Running, Status.Obstacle: not TaskObstacle.None });
    }

    private static string AdviceToWaiting(string? name) => $"provide what it waits for, or change the service: swarm service update {name}";

    /// <summary>Returns the tasks of each slot, newest first. Those of a job are from its current run.</summary>
    internal static List<List<SwarmTask>> SlotsOf(StoreView view, Service service)
    {
        var isGlobal = service.Spec.Mode.IsPerNode();
        return
        [
            .. view.TasksOfService(service.Id)
                .Where(task => task.JobIteration == service.Job?.Iteration)
                .Where(task => task is { IsWithdrawn: false, DesiredState: not TaskState.Remove } && !(isGlobal && HasLeft(view, task)))
                .OrderByDescending(task => task.Meta.CreatedAt)
                .GroupBy(task => (task.Slot, isGlobal ? task.NodeId : ""), (_, tasks) => WithLastEnd([.. tasks]))
                .Where(slot => !isGlobal || slot[0].DesiredState <= TaskState.Running || NodeHealth.EndedByItself(slot[0])),
        ];
    }

    /// <summary>The task history may be off, so a restarted task stands in for the one that it follows.</summary>
    private static List<SwarmTask> WithLastEnd(List<SwarmTask> slot)
    {
        if (slot[0].EarlierEnd is not { } end || slot.Exists(NodeHealth.EndedByItself))
        {
            return slot;
        }

        return [slot[0], slot[0] with { NodeId = end.NodeId, Status = end.Status, Uptime = end.Uptime }, .. slot[1..]];
    }

    /// <param name="slot">The tasks of a slot, newest first.</param>
    /// <param name="describe">Says why a task has ended. The default is its error with its last output.</param>
    internal static Finding? CauseOf(StoreView view, List<SwarmTask> slot, DateTimeOffset now, Func<SwarmTask, string>? describe = null)
    {
        describe ??= one => one.Status.Cause;
        var task = slot.Find(one => Runs(view, one)) ?? slot[0];
        var (name, isRecent) = (task.ServiceName, now - task.Meta.UpdatedAt < SettleTime);
        var ended = task.Restarts > 0 || task.Status.State.IsTerminal() ? slot.Find(NodeHealth.EndedByItself) : null;
        if (Runs(view, task))
        {
            var isInLoop =
                isRecent
                && task.Restarts >= LoopRestarts
                && ended is { Status.State: TaskState.Failed }
                && NodeHealth.EndedWithin(ended, SettleTime);
            return isInLoop ? Ending(view, task, ended!, describe(ended!)) with { Level = FindingLevel.Warning } : null;
        }

        if (slot.Find(one => one.Status.Obstacle == TaskObstacle.Unhealthy && !NodeHealth.IsStopped(view, one)) is { } unhealthy)
        {
            return Finding.Failure(Topic, "a task has failed its health check, and is being stopped", TaskRemedy.Of(unhealthy));
        }

        if (task.Status is { State: TaskState.Starting, Obstacle: TaskObstacle.FirstStart })
        {
            return Finding.Failure(Topic, task.Status.Error, $"wait for its import, or read swarm service logs {name}");
        }

        if (task.Status is { State: < TaskState.Running, Error: { Length: > 0 } obstacle })
        {
            return Finding.Failure(Topic, obstacle, AdviceToWaiting(name));
        }

        if (!task.Status.State.IsTerminal() && view.Nodes.Find(task.NodeId) is { Status.State: NodeState.Down } down)
        {
            return Finding.Failure(Topic, $"node {down.Description.Hostname} is down", "bring the node back, or drain it");
        }

        if (ended is not null)
        {
            var isDone =
                ReferenceEquals(ended, task)
                && ended.Status.State == TaskState.Complete
                && task.Spec.Restart.Condition != RestartCondition.Any;
            return isDone ? OfFinished(view, ended) : Ending(view, task, ended, describe(ended));
        }

        var state = task.Status.State == TaskState.Starting ? "waiting for its health check" : task.Status.Message;
        return isRecent
            ? null
            : Finding.Warning(Topic, $"a task has not started yet ({state})", $"wait, or read swarm service logs {name}");
    }

    /// <summary>Status 0 is finished work, unless clients expect the task to answer. Servers exit with it when they are stopped.</summary>
    private static Finding? OfFinished(StoreView view, SwarmTask ended)
    {
        var spec = view.Services.Find(ended.ServiceId)!.Spec;
        if (SiteLabels.Find(spec) is null && spec.Endpoint is not { Ports: [_, ..] })
        {
            return null;
        }

        var advice = $"swarm service update --restart-condition any {ended.ServiceName}";
        return Finding.Failure(Topic, "a task has exited with status 0, and its restart policy starts no other", advice);
    }

    private static Finding Ending(StoreView view, SwarmTask current, SwarmTask ended, string cause)
    {
        var count = current.Restarts > 0 ? $" (restart {current.Restarts})" : "";
        if (ended.Status.State == TaskState.Rejected)
        {
            var node = view.Nodes.Find(ended.NodeId)?.Description.Hostname ?? ended.NodeId;
            var what = TaskRemedy.LacksImage(ended) ? $"cannot get the image {ended.Spec.Container.Image}" : "rejected a task";
            return Finding.Failure(Topic, $"node {node} {what}{count}: {cause}", TaskRemedy.Of(ended));
        }

        if (ended.Status.State == TaskState.Complete)
        {
            return Finding.Warning(Topic, $"its program ends with status 0{count}", "keep it in the foreground, or make the service a job");
        }

        var again =
            current.DesiredState > TaskState.Running ? "; its restart policy allows no further attempt until service update --force" : "";
        return Finding.Failure(Topic, cause + count, TaskRemedy.Of(ended) + again);
    }

    private static bool HasLeft(StoreView view, SwarmTask task) =>
        view.Nodes.Find(task.NodeId) is not { } node || NodeHealth.IsLost(node) || NodeHealth.IsDrained(node);

    internal static bool Runs(StoreView view, SwarmTask task) => task.Status.IsUp && !NodeHealth.IsLost(view.Nodes.Find(task.NodeId));
}
