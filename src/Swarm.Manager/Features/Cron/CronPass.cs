using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Cron;

/// <summary>One decision about the runs of one service. <see cref="Service"/> is the record to write.</summary>
internal sealed class CronPass
{
    /// <summary>
    /// A clock that is set back by less repeats no run. If it is set back by more, the earlier time was wrong, and
    /// waiting for it would stop the schedule for as long.
    /// </summary>
    internal static readonly TimeSpan MaxSetback = TimeSpan.FromHours(3);

    private readonly CronSettings _settings;

    /// <summary>No run can start or replace another while a task of the job may be running on a node that is down.</summary>
    private readonly JobWait? _wait;

    /// <summary>Runs are due by the time of day. They start, end and time out by the store's time.</summary>
    private readonly DateTimeOffset _timeOfDay,
        _now;

    /// <summary>Brings the history up to date with the service and its tasks.</summary>
    internal CronPass(StoreView view, Service service, CronSettings settings, DateTimeOffset timeOfDay)
    {
        (Service, _settings, _timeOfDay, _now) = (service, settings, timeOfDay, view.Now);
        _wait = JobTasks.WaitOf(view, service);
        var schedule = $"{settings.Expression} {settings.Zone.Id}{(settings.MatchesEitherDay ? " either" : "")}";
        if (service.Cron?.Schedule != schedule)
        {
            // A new schedule applies from the request that set it.
            var since = new[] { view.TimeOfDay(service.Meta.UpdatedAt), timeOfDay }.Min();
            Status = (service.Cron ?? new CronStatus()) with { Schedule = schedule, HandledUntil = since, Unmet = null };
        }

        if (Status.HandledUntil - timeOfDay > MaxSetback)
        {
            Status = Status with { HandledUntil = timeOfDay };
        }

        if (Status.Problem.Length > 0)
        {
            Status = Status with { Problem = "" };
        }

        if (Running is { } running && CronRuns.OutcomeOf(view, Service, running) is { } outcome)
        {
            End(running, outcome.State, outcome.Message);
        }

        if (Running is null && Service.Job is { IsHeld: false } job)
        {
            // A forced update has started the job, or it got its schedule later.
            var started = new CronRun
            {
                DueAt = view.TimeOfDay(job.LastExecution),
                StartedAt = job.LastExecution,
                Iteration = job.Iteration,
            };
            Add(started with { State = CronRunState.Running, IsManual = true });
        }
    }

    internal Service Service { get; private set; }

    /// <summary>The time until the next run is due or the current one times out.</summary>
    internal TimeSpan? NextDecision =>
        new[] { _settings.After(Status.HandledUntil) - _timeOfDay, Running?.StartedAt + _settings.Timeout - _now }.Min();

    private CronStatus Status
    {
        get => Service.Cron!;
        set => Service = Service with { Cron = value };
    }

    private CronRun? Running => Status.Runs.FirstOrDefault(run => run.State == CronRunState.Running);

    private CronRun? Queued => Status.Runs.FirstOrDefault(run => run.State == CronRunState.Queued);

    /// <summary>Why no run can start now, or <c>null</c>.</summary>
    private string? Obstacle => _wait?.Text ?? (Running is null ? CronRuns.ObstacleOf(Service) : "the previous run has not ended");

    internal void FollowSchedule()
    {
        if (Running is { } running && running.StartedAt + _settings.Timeout <= _now)
        {
            Service = CronRuns.Stop(Service);
            var doubt = _wait is null ? "" : $", but {_wait.Text}";
            End(running, CronRunState.Failed, $"stopped after the timeout of {_settings.Timeout!.Value.TotalSeconds}s{doubt}");
        }

        if (Queued is { } queued && Obstacle is null)
        {
            Status = Status with { Runs = Status.Runs.Remove(queued) };
            Start(queued);
        }

        if (_settings.After(Status.HandledUntil) is not { } first || first > _timeOfDay)
        {
            return;
        }

        var due = _settings.Latest(_timeOfDay) is { } latest && latest > first ? latest : first;
        var isLate = _timeOfDay - due > _settings.Deadline;
        Status = Status with { HandledUntil = due };
        if (due > first || isLate)
        {
            var which = due == first ? "" : $" from then until {due.UtcDateTime:u}";
            var missed = new CronRun
            {
                DueAt = first,
                State = CronRunState.Missed,
                Message = $"no leader, or the clock jumped{which}",
            };
            Add(missed);
            Status = Status with { Unmet = isLate && CronSettings.WhyEmpty(Service.Spec) is null ? missed : Status.Unmet };
        }

        if (!isLate)
        {
            RequestDue(new CronRun { DueAt = due });
        }
    }

    /// <summary>A service without replicas is meant not to run, and an update that is going on replaces the tasks anyway.</summary>
    private void RequestDue(CronRun due)
    {
        var isHeldUp = Running is not null || _wait is not null || Service.Update?.Phase is UpdatePhase.Paused or UpdatePhase.Holding;
        var run = Request(due);
        if (run.State == CronRunState.Skipped)
        {
            Add(run);
        }

        if (isHeldUp && run.State != CronRunState.Queued && CronSettings.WhyEmpty(Service.Spec) is null)
        {
            var hasReplaced = run.State == CronRunState.Running;
            Status = Status with { Unmet = hasReplaced ? Status.Runs.Last(one => one.State == CronRunState.Replaced) : run };
        }
    }

    /// <summary>Starts or queues a run by the overlap rule. A skipped run is returned, but not recorded.</summary>
    internal CronRun Request(CronRun run)
    {
        if (CronSettings.WhyEmpty(Service.Spec) is { } reason)
        {
            return run with { State = CronRunState.Skipped, Message = reason };
        }

        if (Obstacle is not { } obstacle)
        {
            return Start(run);
        }

        if (_settings.Overlap == CronOverlap.Replace && _wait is null && Running is { } running)
        {
            End(running, CronRunState.Replaced, "the next run was due");
            return Start(run);
        }

        return _settings.Overlap == CronOverlap.Queue && Queued is null
            ? Add(run with { State = CronRunState.Queued, Message = obstacle })
            : run with
            {
                State = CronRunState.Skipped,
                Message = obstacle,
            };
    }

    private CronRun Start(CronRun run)
    {
        Service = CronRuns.Start(Service, _now);
        return Add(run with { State = CronRunState.Running, StartedAt = _now, Iteration = CronRuns.IterationOf(Service), Message = "" });
    }

    private void End(CronRun run, CronRunState state, string message)
    {
        // The entry moves to the end, so that the runs skipped meanwhile do not push it out of the history.
        Status = Status with { Runs = Status.Runs.Remove(run) };
        var ended = Add(run with { State = state, EndedAt = _now, Message = message });
        Status = state switch
        {
            CronRunState.Succeeded => Status with { Unmet = null },
            CronRunState.Failed => Status with { Unmet = ended },
            _ => Status,
        };
    }

    private CronRun Add(CronRun run)
    {
        var runs = Status.Runs.Add(run);
        var ended = runs.Where(one => one.State is not (CronRunState.Running or CronRunState.Queued));
        Status = Status with { Runs = runs.RemoveRange(ended.SkipLast(_settings.History)) };
        return run;
    }
}
