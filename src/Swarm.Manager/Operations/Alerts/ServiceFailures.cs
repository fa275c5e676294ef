using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Follows what <see cref="ServiceTrouble"/> finds. It examines only the services that a change concerns.</summary>
internal sealed class ServiceFailures
{
    internal const string UpdateTopic = "update",
        CanaryTopic = "canary",
        CrashTopic = "crash";

    /// <summary>Fewer crashes after long runs may have had passing causes.</summary>
    private const int LateCrashCount = 3;

    /// <summary>Pulls, health checks and dependencies may delay a task for this long.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromMinutes(15);

    private readonly SortedDictionary<string, List<Failure>> _byService = new(StringComparer.Ordinal);

    /// <summary>The services whose failures can begin or end by time alone.</summary>
    private readonly HashSet<string> _unsettled = [];
    private StoreView _examined = StoreView.Empty;

    internal IEnumerable<Failure> Of(StoreView view, DateTimeOffset now)
    {
        foreach (var id in Changed(view).Union(_unsettled).ToList())
        {
            _byService.Remove(id);
            _unsettled.Remove(id);
            if (view.Services.Find(id) is { PendingDelete: false, Run: null } service && Examine(view, service, now) is [_, ..] failures)
            {
                _byService[id] = failures;
            }
        }

        _examined = view;
        return _byService.Values.SelectMany(failures => failures);
    }

    private IEnumerable<string> Changed(StoreView view)
    {
        var onNodes = view
            .Nodes.ChangedSince(_examined.Nodes)
            .Where(id => NodeHealth.MattersToTasks(_examined.Nodes.Find(id), view.Nodes.Find(id)))
            .SelectMany(view.TasksOnNode);
        var tasks = view
            .Tasks.ChangedSince(_examined.Tasks)
            .Select(id => view.Tasks.Find(id) ?? _examined.Tasks.Find(id))
            .OfType<SwarmTask>();
        return view.Services.ChangedSince(_examined.Services).Concat(tasks.Concat(onNodes).Select(task => task.ServiceId));
    }

    private List<Failure> Examine(StoreView view, Service service, DateTimeOffset now)
    {
        var slots = service.Job is { IsHeld: true } ? [] : ServiceTrouble.SlotsOf(view, service);
        return
        [
            .. OfTasks(view, service, slots, now),
            .. OfCrashes(service, slots, now),
            .. OfUpdate(view, service, now),
            .. OfCanaries(service),
            .. OfSchedule(view, service),
        ];
    }

    private IEnumerable<Failure> OfTasks(StoreView view, Service service, List<List<SwarmTask>> slots, DateTimeOffset now)
    {
        var (name, isJob) = (service.UniqueName!, service.Job is not null);
        var key = new FailureKey(isJob ? "job" : ServiceTrouble.Topic, name);
        if (isJob && ServiceTrouble.OfSchedule(service) is not null)
        {
            return [Failure.Undecided(key)];
        }

        if (ServiceTrouble.OfWaitingJob(view, service) is { } wait)
        {
            return [new(key, wait.Text, wait.Advice)];
        }

        if (slots.Count == 0 && ServiceTrouble.Of(view, service, now) is { } nowhere)
        {
            return [new(key, nowhere.Text, nowhere.Advice) { Extent = 1 }];
        }

        var unsound = slots
            .Where(slot => !isJob || !slot.Exists(task => task.Status.State == TaskState.Complete))
            .Select(slot => new Slot(slot, Runs(slot), ServiceTrouble.CauseOf(view, slot, now, EndOf) ?? RetryOf(slot[0])))
            .Where(slot => slot.Cause is not null || (!slot.Runs && !slot.Tasks[0].Status.State.IsTerminal()))
            .ToList();
        var causes = unsound.Select(slot => CountingCause(service, slot, now)).OfType<Finding>().ToList();
        var isOnTrial =
            service.Update is { } update && (update.Phase == UpdatePhase.Running || now - update.CompletedAt < ServiceTrouble.SettleTime);
        if (isOnTrial || causes.Count < unsound.Count || unsound.Exists(slot => slot.Runs))
        {
            _unsettled.Add(service.Id);
        }

        if (causes is not [var cause, ..])
        {
            return isOnTrial || unsound.Count > 0 ? [Failure.Undecided(key)] : [];
        }

        var state = isJob ? $"job {name} has not completed" : $"service {name} runs {slots.Count(Runs)} of {slots.Count} tasks";
        var urgency = unsound.TrueForAll(slot => slot.Runs) ? Urgency.Incident : Urgency.Normal;
        return [new(key, $"{state}: {cause.Text}", cause.Advice, urgency) { Extent = causes.Count == slots.Count ? 1 : 0 }];

        bool Runs(List<SwarmTask> slot) => slot.Exists(task => ServiceTrouble.Runs(view, task));
    }

    /// <summary>The service runs between such crashes, so they have a topic of their own, which hides no outage.</summary>
    private IEnumerable<Failure> OfCrashes(Service service, List<List<SwarmTask>> slots, DateTimeOffset now)
    {
        var worst = slots
            .Select(slot => slot[0])
            .Where(task => now - task.Meta.CreatedAt < LateCrashes.Calm)
            .Select(task => task.EarlierEnd)
            .MaxBy(end => end?.LateCrashes);
        if (service.Job is not null || worst is not { LateCrashes: >= LateCrashCount })
        {
            return [];
        }

        _unsettled.Add(service.Id);
        var name = service.UniqueName!;
        var text = $"service {name} keeps crashing, {worst.LateCrashes} times so far: {EndOf(name, worst.Status)}";
        return [new(new(CrashTopic, name), text, $"read swarm service logs {name}")];
    }

    /// <summary>A job that fails late runs nearly all the time, and the default restart policy never gives it up.</summary>
    private static Finding? RetryOf(SwarmTask task) =>
        task is { JobIteration: not null, Restarts: >= ServiceTrouble.LoopRestarts }
            ? Finding.Failure(
                ServiceTrouble.Topic,
                $"a task has failed {task.Restarts} times",
                $"read swarm service logs {task.ServiceName}"
            )
            : null;

    /// <summary>Returns <c>null</c> while the slot takes a normal step.</summary>
    private static Finding? CountingCause(Service service, Slot slot, DateTimeOffset now)
    {
        if (slot.Runs || KeepsExiting(slot.Tasks) || (slot.Cause?.Level == FindingLevel.Failure && !IsPlanned(service, slot.Tasks)))
        {
            return slot.Cause;
        }

        if (
            slot.Tasks[0] is { DelayedSince: null, Status: { State: < TaskState.Running, Obstacle: not TaskObstacle.VolumeMove } } task
            && now - task.Meta.CreatedAt > StartTime
        )
        {
            var advice = $"swarm service ps --no-trunc {task.ServiceName} shows what it waits for";
            return Finding.Failure(ServiceTrouble.Topic, $"a task has not started within {StartTime.TotalMinutes} minutes", advice);
        }

        return null;
    }

    /// <summary>A long restart delay is a timer, and its program is meant to end.</summary>
    private static bool KeepsExiting(List<SwarmTask> slot) =>
        slot is [{ Restarts: >= ServiceTrouble.LoopRestarts }, { Status.State: TaskState.Complete } ended, ..]
        && ended.Uptime + (ended.Spec.Restart.Delay ?? TaskDefaults.RestartDelay) < ServiceTrouble.SettleTime;

    private static bool IsPlanned(Service service, List<SwarmTask> slot) =>
        slot switch
        {
            [{ Status.Obstacle: TaskObstacle.Dependency or TaskObstacle.VolumeMove }, ..] => true,
            [{ Status: { State: < TaskState.Running, Obstacle: TaskObstacle.None } }, { Status.IsExitUnknown: true }, ..] => true,
            [{ Status.State: < TaskState.Running, Restarts: 0 }, ..] => service.Update is { Phase: UpdatePhase.Running },
            _ => false,
        };

    private static string EndOf(SwarmTask ended) => EndOf(ended.ServiceName, ended.Status);

    /// <summary>A task's error may quote its command or its variables, so only the recorded kind of its end is told.</summary>
    private static string EndOf(string service, Model.TaskStatus status) =>
        status switch
        {
            { Obstacle: TaskObstacle.OutOfMemory } => "a task ran out of memory",
            { Obstacle: TaskObstacle.Unhealthy } => "a task failed its health check",
            { IsExitUnknown: false, Container.ExitCode: > 0 and var code } => $"a task exited with status {code}",
            _ => $"swarm service ps --no-trunc {service} shows the error",
        };

    /// <summary>The status of an update quotes the output of the task that failed, so it is described anew.</summary>
    private static IEnumerable<Failure> OfUpdate(StoreView view, Service service, DateTimeOffset now)
    {
        if (service is not { UpdateStatus.State: var state, Update: { Cause: not UpdateCause.None } update, UniqueName: var name })
        {
            yield break;
        }

        var isRollback = update.Kind == UpdateKind.Rollback;
        var revision = isRollback ? update.From : update.To;
        if (state != UpdateState.RollbackPaused && DeploymentFailures.Cover(view, service, revision))
        {
            yield break;
        }

        var key = new FailureKey(UpdateTopic, $"{name} {revision}");
        var cause = update.Cause == UpdateCause.TaskFailure ? "a new task failed" : "a new task did not start in time";
        var look = $"swarm service ps --no-trunc {name} shows why";
        if (state is UpdateState.Paused or UpdateState.RollbackPaused)
        {
            var text = $"the {(isRollback ? "rollback" : "update")} of service {name} is paused, because {cause}";
            yield return new(key, text, $"{look}; {ServiceTrouble.OfUpdate(view, service, now)!.Advice}", Urgency.Immediate)
            {
                Extent = isRollback ? 1 : 0,
                Since = update.ProgressAt,
            };
        }
        else if (isRollback)
        {
            var text = $"the update of service {name} to revision {revision} was rolled back, because {cause}";
            yield return new(key, text, $"{look}; update it again with a correction", Urgency.Immediate) { Since = update.StartedAt };
        }
    }

    /// <summary>Nobody watches an automatic update, and its canaries hold back all later ones.</summary>
    private static IEnumerable<Failure> OfCanaries(Service service)
    {
        if (service is { Update.Phase: UpdatePhase.Holding, UniqueName: var name } && ImageHistory.Current(service) is { } automatic)
        {
            var text = $"the automatic update of service {name} to {automatic.To.Split('@')[0]} waits for the promotion of its canaries";
            yield return new(new(CanaryTopic, name!), text, ServiceTrouble.AdviceToCanaries(name), Urgency.Immediate);
        }
    }

    /// <summary>A run that was skipped or replaced gives the one that is going on a minute to succeed.</summary>
    private static IEnumerable<Failure> OfSchedule(StoreView view, Service service)
    {
        if (ServiceTrouble.OfSchedule(service) is not { } finding)
        {
            return [];
        }

        var key = new FailureKey("schedule", service.UniqueName!);
        return (service.Cron!.Problem, ServiceTrouble.UnmetRunOf(service)) switch
        {
            ("", _) when ServiceTrouble.OfWaitingJob(view, service) is { } wait => [new(key, $"scheduled {wait.Text}", wait.Advice)],
            ("", { State: CronRunState.Failed } run) =>
            [
                new(key, $"the last scheduled run of {key.Subject} failed", finding.Advice, Urgency.Immediate) { Since = run.EndedAt },
            ],
            ("", _) => [new(key, $"the last scheduled run of {key.Subject} did not take place, or did not end", finding.Advice)],
            _ => [new(key, finding.Text, finding.Advice, Urgency.Immediate)],
        };
    }

    /// <param name="Tasks">The newest comes first.</param>
    /// <param name="Cause">For a slot that runs, this is a crash loop or the retry of a job.</param>
    private sealed record Slot(List<SwarmTask> Tasks, bool Runs, Finding? Cause);
}
