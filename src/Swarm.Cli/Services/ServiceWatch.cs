using Swarm.Api.Wire;
using Swarm.Model.Convergence;

namespace Swarm.Cli.Services;

/// <summary>Asks the judge about successive snapshots of a service, and says what its verdict means for the caller's request.</summary>
/// <param name="isRollback">The caller requested a rollback. Without it, a rollback is a failure.</param>
/// <param name="earlier">The status before the caller's request. A rollback that it shows is not the failure of that request.</param>
internal sealed class ServiceWatch(bool isRollback, UpdateStatus? earlier = null)
{
    private Patience? _clock;

    /// <summary>The leader's time when the wait began, as far as its timestamps show. The client's own clock may be wrong.</summary>
    private DateTimeOffset _leaderAtStart = DateTimeOffset.UnixEpoch;

    /// <summary>The message of the rollback that the caller's request has caused.</summary>
    private string? _rollback;

    /// <param name="tasks">Those of the current spec, and of a job's current run.</param>
    /// <param name="expectsDependency">Whether the caller also waits for a service that this one depends on.</param>
    /// <param name="elapsed">Time since the wait began.</param>
    /// <returns>The verdict is `null` while the service is still converging.</returns>
    internal (Progress Progress, ServiceVerdict? Verdict) Look(
        Service service,
        IReadOnlyList<TaskInspect> tasks,
        bool expectsDependency,
        TimeSpan elapsed
    )
    {
        var newest = WireFacts.Time(tasks.Select(task => task.UpdatedAt).Append(service.UpdatedAt).Max());
        _leaderAtStart = newest > _leaderAtStart + elapsed ? newest - elapsed : _leaderAtStart;
        var facts = WireFacts.Of(service, tasks, _leaderAtStart + elapsed);

        // The time that the update has lost does not count against its rollback.
        if (service.UpdateStatus is { State: "rollback_started" } started && !IsExpected(started))
        {
            (_clock, _rollback) = (_rollback is null ? null : _clock, started.Message);
        }

        var verdict = ConvergenceJudge.Judge(facts, _clock, DateTimeOffset.UnixEpoch + elapsed);
        _clock = expectsDependency && WaitsForDependency(facts) ? null : verdict.Clock;
        return (verdict.Progress, MeaningOf(verdict, service));
    }

    private static bool WaitsForDependency(ConvergenceFacts facts) =>
        facts.Update?.Wait == Model.UpdateObstacle.Dependency || facts.Slots.Any(slot => slot[0].Obstacle == Model.TaskObstacle.Dependency);

    private static string CauseOf(UpdateStatus completed) =>
        completed.Message?.Split(": ", 2) is [_, var cause] ? cause : "the update failed";

    private bool IsExpected(UpdateStatus rollback) => isRollback || (earlier?.StartedAt is { } began && began == rollback.StartedAt);

    private ServiceVerdict? MeaningOf(Verdict verdict, Service service)
    {
        var (name, update) = (service.Spec?.Name ?? service.ID, service.UpdateStatus);
        if (verdict.Standing == Standing.Halted && update?.State is "paused" or "rollback_paused")
        {
            return ServiceVerdict.FailedUpdate($"service {name}: {update.State.Replace('_', ' ')}: {verdict.Reason}");
        }

        // A poll can miss the start of a rollback, or its end.
        var hasSeenRollback = _rollback is not null && update?.State != "rollback_started";
        if (hasSeenRollback || (update is { State: "rollback_completed" } && !IsExpected(update)))
        {
            return ServiceVerdict.FailedUpdate($"service {name} was rolled back: {_rollback ?? CauseOf(update!)}");
        }

        return verdict.Standing switch
        {
            Standing.Converged => ServiceVerdict.Converged,
            Standing.Holding => ServiceVerdict.Converged with { Hold = $"service {name}: {verdict.Reason}" },
            Standing.Halted => ServiceVerdict.FailedUpdate($"service {name}: {verdict.Reason}"),
            Standing.Stuck => ServiceVerdict.Failed($"service {name} {verdict.Reason}"),
            _ => null,
        };
    }
}

/// <param name="Failure">The failure as a sentence, or `null` if the service converged.</param>
/// <param name="IsUpdateFailure">The managers stopped an update, and the error of its tasks is still to be added.</param>
internal sealed record ServiceVerdict(string? Failure, bool IsUpdateFailure = false)
{
    internal static readonly ServiceVerdict Converged = new(Failure: null);

    /// <summary>Says that the update has only reached its canaries, as its user asked.</summary>
    internal string? Hold { get; init; }

    internal static ServiceVerdict Failed(string sentence) => new(sentence);

    internal static ServiceVerdict FailedUpdate(string sentence) => new(sentence, IsUpdateFailure: true);
}
