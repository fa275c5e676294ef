using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>Decides from successive snapshots whether a service has converged or failed to.</summary>
/// <param name="isRollback">The caller requested a rollback. Without it, a rollback is a failure.</param>
/// <param name="earlier">The status before the caller's request. A rollback that it shows is not the failure of that request.</param>
internal sealed class ServiceWatch(bool isRollback, UpdateStatus? earlier = null)
{
    /// <summary>Time that a service may make no progress because of a known problem. Long enough for a few restarts.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>The same time if no task is being retried, or if that cannot help.</summary>
    internal static readonly TimeSpan FinalTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The same time if no problem is known, besides the delay between updates.</summary>
    internal static readonly TimeSpan SilentTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Time that tasks must run to count as stable, for services without a monitor period.</summary>
    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(5);

    private ulong _highestDone;
    private TimeSpan? _completeSince;
    private TimeSpan? _stuckSince;
    private TimeSpan _progressedAt;
    private string? _rollback;

    /// <summary>Returns `null` while the service is still converging.</summary>
    /// <param name="progress">Progress computed from the same service and its tasks.</param>
    /// <param name="now">Time since the wait began.</param>
    /// <param name="quietBefore">How long no task had changed when the service last did. That counts as stable.</param>
    internal ServiceVerdict? Judge(Service service, ServiceProgress progress, TimeSpan now, TimeSpan quietBefore = default)
    {
        var name = service.Spec?.Name ?? service.ID;
        var update = service.UpdateStatus;
        var isExpected = isRollback || (earlier?.StartedAt is { } began && began == update?.StartedAt);
        switch (update?.State)
        {
            case "paused" or "rollback_paused":
                return ServiceVerdict.FailedUpdate($"service {name}: {update.State.Replace('_', ' ')}: {update.Message}");
            case "rollback_started" when !isExpected:
                (_highestDone, _progressedAt) = _rollback is null ? (0, now) : (_highestDone, _progressedAt);
                _rollback = update.Message;
                break;
            case var _ when _rollback is not null:
            case "rollback_completed" when !isExpected:
                return ServiceVerdict.FailedUpdate($"service {name} was rolled back: {_rollback ?? CauseOf(update!)}");

            case "updating" when UpdateFacts.Of(update).Wait == Model.UpdateObstacle.Promotion:
                return ServiceVerdict.Converged with { Hold = $"service {name}: {update.Message}" };
            case "completed" when HadFailures(update) && progress.HasGivenUp:
                return ServiceVerdict.FailedUpdate($"service {name}: {update.Message}");
        }

        if (progress.IsComplete && update?.State is not ("updating" or "rollback_started"))
        {
            _completeSince ??= quietBefore > TimeSpan.Zero ? now - quietBefore : now;

            // An update that tolerated failures proves nothing: a task that keeps crashing also runs now and then.
            var isNews = update?.CompletedAt != earlier?.CompletedAt || earlier?.CompletedAt is null;
            var isSettled = IsJob(service) || (update?.State is "completed" or "rollback_completed" && isNews && !HadFailures(update));
            return isSettled || now - _completeSince >= MonitorOf(service) ? ServiceVerdict.Converged : null;
        }

        _completeSince = null;
        if (progress.Done > _highestDone)
        {
            (_highestDone, _stuckSince, _progressedAt) = (progress.Done, null, now);
        }

        var reached = $"{progress.Done} out of {progress.Wanted} tasks{progress.Unit}";
        if (service.JobStatus?.Held == true)
        {
            return ServiceVerdict.FailedUpdate($"the run of job {name} ended with {reached}");
        }

        if (progress.Problem is null)
        {
            // The managers have the deadline of an update, and know what counts as progress.
            _progressedAt = progress.IsBusy || update is { ToRevision: not null, CompletedAt: null } ? now : _progressedAt;
            if (progress.FirstStart is { } reason && now - _progressedAt >= DeadlineOf(service))
            {
                return ServiceVerdict.Failed($"service {name} did not become healthy within {DeadlineOf(service).TotalSeconds}s: {reason}");
            }

            return IsJob(service) || progress.FirstStart is not null || now - _progressedAt < SilentTimeout + PausesOf(service)
                ? null
                : ServiceVerdict.Failed(
                    $"service {name} did not converge ({reached}): no progress for {SilentTimeout.TotalMinutes} minutes"
                );
        }

        _stuckSince ??= now;
        return now - _stuckSince >= (progress.IsFinal ? FinalTimeout : Timeout)
            ? ServiceVerdict.Failed($"service {name} did not converge ({reached}): {progress.Problem}")
            : null;
    }

    /// <summary>A new service has no update, so the client applies the deadline that the managers would.</summary>
    private static TimeSpan DeadlineOf(Service service) =>
        Model.UpdateDeadline.Of(
            service.Spec?.Labels?.GetValueOrDefault(Model.UpdateDeadline.Label),
            TimeSpan.FromMicroseconds((service.Spec?.TaskTemplate?.ContainerSpec?.Healthcheck?.StartPeriod ?? 0) / 1000)
        );

    private static bool HadFailures(UpdateStatus update) => UpdateFacts.Of(update).FailedSlots > 0;

    private static string CauseOf(UpdateStatus completed) =>
        completed.Message?.Split(": ", 2) is [_, var cause] ? cause : "the update failed";

    /// <summary>Returns how long the managers may wait on purpose during an update or a rollback.</summary>
    private static TimeSpan PausesOf(Service service) =>
        TimeSpan.FromSeconds(
            new[] { service.Spec?.UpdateConfig, service.Spec?.RollbackConfig }.Sum(one =>
                (one?.Delay ?? 0) / 1e9 + (one?.Monitor ?? 0) / 1e9
            )
        );

    private static bool IsJob(Service service) => service.Spec?.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };

    /// <summary>Returns the monitor period that docker's client uses.</summary>
    private static TimeSpan MonitorOf(Service service) =>
        service.Spec?.UpdateConfig?.Monitor is > 0 and var nanoseconds ? TimeSpan.FromMicroseconds(nanoseconds / 1000) : DefaultMonitor;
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
