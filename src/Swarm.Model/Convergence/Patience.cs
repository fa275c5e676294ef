namespace Swarm.Model.Convergence;

/// <summary>The clock that says how long a service has been stuck. It is not stored, so a new leader grants the time again.</summary>
public sealed record Patience
{
    private Patience(DateTimeOffset start) => ProgressedAt = start;

    /// <summary>Whether it counts the silence of a job's node, which has a time of its own.</summary>
    internal bool CountsSilence { get; init; }

    private int MostDone { get; init; }

    private DateTimeOffset ProgressedAt { get; init; }

    /// <summary>When a problem first appeared after the last progress. Attempts in between do not reset it.</summary>
    private DateTimeOffset? StuckSince { get; init; }

    private DateTimeOffset? FinalSince { get; init; }

    /// <summary>Returns the clock after another look at the service.</summary>
    /// <param name="clock">Is <c>null</c> at the first look.</param>
    public static Patience After(Patience? clock, Progress progress, DateTimeOffset now)
    {
        clock ??= new(now);
        if (progress.Done > clock.MostDone)
        {
            clock = clock with { MostDone = progress.Done, StuckSince = null, ProgressedAt = now };
        }

        if (progress.Problem is not null)
        {
            return clock with { StuckSince = clock.StuckSince ?? now, FinalSince = progress.IsFinal ? clock.FinalSince ?? now : null };
        }

        var isAtWork = progress.IsBusy || progress.IsComplete;
        return clock with { FinalSince = null, ProgressedAt = isAtWork ? now : clock.ProgressedAt };
    }

    /// <summary>Returns why the wait is given up, or <c>null</c>. No attempt that is under way is cut short.</summary>
    public string? ReasonToGiveUp(Progress progress, TimeLimits limits, DateTimeOffset now)
    {
        if (progress.Problem is { } problem)
        {
            var hasLasted = now - StuckSince >= limits.WithProblem;
            var isHopeless = now - FinalSince >= TimeLimits.Final;
            return hasLasted || isHopeless ? problem : null;
        }

        if (now - ProgressedAt < limits.WithoutProblem)
        {
            return null;
        }

        var seconds = limits.WithoutProblem.TotalSeconds;
        return progress.FirstStart is { } reason ? $"it did not become healthy within {seconds}s: {reason}" : $"no progress for {seconds}s";
    }
}
