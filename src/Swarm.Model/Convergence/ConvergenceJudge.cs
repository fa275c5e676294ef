namespace Swarm.Model.Convergence;

public enum Standing
{
    Progressing,

    /// <summary>Its canaries run, and wait for a user.</summary>
    Holding,
    Converged,

    /// <summary>It has made no progress for too long, although the cluster keeps trying.</summary>
    Stuck,

    /// <summary>Its update is paused, or has given up some slots.</summary>
    Halted,
}

/// <param name="Reason">If the service is stuck, it completes a sentence about it. Otherwise it is the update's message, or empty.</param>
public sealed record Verdict(Standing Standing, Progress Progress, string Reason = "")
{
    /// <summary>The clock for the next look, or <c>null</c> if the time so far does not count.</summary>
    public Patience? Clock { get; init; }

    /// <summary>The time of the facts at which the service has converged, unless a task fails before.</summary>
    public DateTimeOffset? SettlesAt { get; init; }
}

/// <summary>Says whether a service has converged, for deployments and for commands that wait (docs/architecture/deployments.md).</summary>
public static class ConvergenceJudge
{
    /// <param name="clock">That of the previous verdict, or <c>null</c>.</param>
    /// <param name="now">The time of whoever waits.</param>
    public static Verdict Judge(ConvergenceFacts facts, Patience? clock, DateTimeOffset now)
    {
        var progress = Progress.Of(facts);
        var (verdict, counted) = facts switch
        {
            { RunsBySchedule: true } => (new Verdict(Standing.Converged, progress), progress),
            { UnknownOutcome: { } cause } => (new(Standing.Progressing, progress), new(progress.Done, progress.Wanted) { Problem = cause }),

            // Users scale to zero to have the data to themselves, and a task may write until it has stopped.
            { Mode: ServiceMode.Replicated, Wanted: 0, HasContainers: true } => (new(Standing.Progressing, progress), new(0, 1)),
            { Mode: ServiceMode.Replicated, Wanted: 0, Update.Phase: UpdatePhase.Paused } => (new(Standing.Converged, progress), progress),
            { Update: { IsUnfinished: true } update } => (OfUpdate(update, progress), ByOrchestrator(update, progress)),
            _ => (OfTasks(facts, progress), progress),
        };
        if (verdict.Standing != Standing.Progressing)
        {
            return verdict;
        }

        var isSilent = facts.UnknownOutcome is not null;
        clock = Patience.After(clock?.CountsSilence == isSilent ? clock : null, counted, now) with { CountsSilence = isSilent };
        if (clock.ReasonToGiveUp(counted, facts.Limits, now) is not { } problem)
        {
            return verdict with { Clock = clock };
        }

        var reached = $"{progress.Done} out of {progress.Wanted} tasks{(facts.Mode.IsJob() ? " complete" : "")}";
        var outcome = isSilent ? "has an unknown outcome" : $"did not converge ({reached})";
        return new(Standing.Stuck, progress, $"{outcome}: {problem}") { Clock = clock };
    }

    private static Verdict OfUpdate(UpdateFacts update, Progress progress) =>
        update.Phase switch
        {
            UpdatePhase.Paused => new(Standing.Halted, progress, update.Message),
            UpdatePhase.Holding => new(Standing.Holding, progress, update.Message),
            _ => new(Standing.Progressing, progress),
        };

    /// <summary>The orchestrator judges the tasks of an update, and has recorded what it waits for.</summary>
    private static Progress ByOrchestrator(UpdateFacts update, Progress progress)
    {
        var isBlocked =
            update.Wait
            is UpdateObstacle.Placement
                or UpdateObstacle.Dependency
                or UpdateObstacle.Node
                or UpdateObstacle.FailedMove
                or UpdateObstacle.Retry
                or UpdateObstacle.Other;
        return new(progress.Done, progress.Wanted) { Problem = isBlocked ? update.WaitText : null, IsBusy = true };
    }

    private static Verdict OfTasks(ConvergenceFacts facts, Progress progress)
    {
        if (!progress.IsComplete)
        {
            var hasGivenUpSlots = progress.IsFinal && facts.Update is { HasFailures: true, Phase: UpdatePhase.Completed };
            return hasGivenUpSlots ? new(Standing.Halted, progress, facts.Update!.Message) : new(Standing.Progressing, progress);
        }

        // Enough tasks can be right before the update has begun, as after a return to an earlier release.
        if (facts.IsUpdateDue)
        {
            return new(Standing.Progressing, progress);
        }

        // An update has watched its tasks, unless it tolerated failures. A stable revision is watched again only where it has crashed,
        // because a task that keeps crashing also runs now and then.
        var wasWatched = facts.Update is { HasFailures: false } update && update.CompletedAt >= progress.DoneAt;
        var settlesAt = (facts.IsStable ? progress.RestartedAt : progress.DoneAt) + facts.Limits.Monitor;
        var isSettled = facts.Mode.IsJob() || wasWatched || settlesAt <= facts.Time;
        return isSettled ? new(Standing.Converged, progress) : new(Standing.Progressing, progress) { SettlesAt = settlesAt };
    }
}
