using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>
/// Decides whether an update has failed, because too many of its new tasks ended by themselves. Nobody watches an
/// automatic update, so it also fails if its tasks do not start, and it is always rolled back.
/// </summary>
internal static class UpdateFailure
{
    /// <summary>Limits the size of the messages, which are part of the service's record.</summary>
    private const int MaxErrorLength = 300;

    /// <summary>
    /// Returns the updated service if the update is rolled back or paused, or <c>null</c> if it continues.
    /// </summary>
    internal static Service? Judge(ServicePass pass, UpdateConfig config, UpdateProgress progress)
    {
        var service = pass.Service;
        var rollingBack = service.UpdateStatus?.State == UpdateState.RollbackStarted;
        var hasFailed = progress.Failed.Count > config.MaxFailureRatio * pass.Kept.Count && progress.Failed.Count > 0;
        if (!rollingBack && ImageHistory.Current(service) is { } automatic)
        {
            var cause = hasFailed ? Failure(progress) + ErrorOf(progress.Failed[^1]) : Stall(pass, config, progress, automatic);
            return cause is null ? null : RollBack(pass, WithImageOf(service.Spec, automatic), cause);
        }

        if (config.FailureAction == FailureAction.Continue || !hasFailed)
        {
            return null;
        }

        // A rebalance does not change the spec, so there is nothing to roll back.
        if (
            config.FailureAction == FailureAction.Rollback
            && !rollingBack
            && service is { UpdateStatus.IsRebalance: false, PreviousSpec: { } previous }
        )
        {
            return RollBack(pass, previous, Failure(progress));
        }

        return service with
        {
            UpdateStatus = service.UpdateStatus! with
            {
                State = rollingBack ? UpdateState.RollbackPaused : UpdateState.Paused,
                Message = $"{(rollingBack ? "rollback" : "update")} paused due to {Failure(progress)}",
            },
        };
    }

    private static string Failure(UpdateProgress progress) => $"failure or early termination of task {progress.Failed[^1].Id}";

    private static string ErrorOf(SwarmTask? task) =>
        task?.Status.Error is { Length: > 0 } error ? $": {error[..Math.Min(error.Length, MaxErrorLength)]}" : "";

    private static string? Stall(ServicePass pass, UpdateConfig config, UpdateProgress progress, ImageUpdate update)
    {
        if (progress.Unfinished + progress.Stale.Count == 0 || !pass.HasPassed(progress.LastStarted, update.Timeout + config.Delay))
        {
            return null;
        }

        var waiting = pass.Kept.SelectMany(slot => slot.Live).FirstOrDefault(task => !pass.IsStale(task) && task.Status.Error.Length > 0);
        return $"a task that did not start within {update.Timeout.TotalSeconds}s{ErrorOf(waiting)}";
    }

    /// <summary>Only the image returns, because other settings, such as the replicas, may have changed since.</summary>
    private static ServiceSpec WithImageOf(ServiceSpec spec, ImageUpdate update) =>
        spec with
        {
            Task = spec.Task with
            {
                Container = spec.Task.Container with { Image = update.From },
                Placement = spec.Task.Placement with { ImagePlatforms = update.FromPlatforms },
            },
        };

    private static Service RollBack(ServicePass pass, ServiceSpec target, string cause)
    {
        var message = RollingUpdate.RolledBackPrefix + cause;
        var service = pass.Service with
        {
            Spec = target,
            PreviousSpec = null,
            SpecVersion = pass.Service.Meta.Version,
            UpdateStatus = new UpdateStatus
            {
                State = UpdateState.RollbackStarted,
                StartedAt = pass.Now,
                Message = message,
            },
        };
        return ImageHistory.RolledBack(service, pass.Service.Spec.Task.Container.Image, message, pass.Now);
    }
}
