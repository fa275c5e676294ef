using Swarm.Manager.Labels;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>
/// Records the automatic updates of a service's image. Each change is part of the write that starts, completes or rolls
/// back the update, so the history cannot disagree with the service.
/// </summary>
internal static class ImageHistory
{
    internal static readonly int MaxEntries = Thresholds.Current.ImageUpdates;
    internal const string Author = "automatic update";

    /// <summary>Maximum number of rolled back images that are remembered.</summary>
    private static readonly int MaxRejected = Thresholds.Current.RejectedImages;

    /// <summary>Returns the automatic update in progress, if any.</summary>
    internal static ImageUpdate? Current(Service service) =>
        service.ImageUpdates?.History is [.., { State: ImageUpdateState.Updating } last] ? last : null;

    internal static Service Add(Service service, ImageUpdate update)
    {
        var updates = service.ImageUpdates ?? new ImageUpdates();
        return service with
        {
            ImageUpdates = updates with
            {
                History = [.. updates.History.Append(update).TakeLast(MaxEntries)],
                Rejected = updates.Rejected.Remove(update.To),
                Available = "",
            },
        };
    }

    /// <summary>Ends the automatic update in progress, if any.</summary>
    internal static Service End(Service service, ImageUpdateState state, string message, DateTimeOffset now) =>
        Current(service) is null ? service : WithOutcome(service, state, message, now);

    /// <summary>Records that a rollback, manual or not, has left an image. The service then stays away from it.</summary>
    /// <param name="service">The service after the rollback.</param>
    internal static Service RolledBack(Service service, string left, string message, DateTimeOffset now)
    {
        var image = service.Spec.Task.Container.Image;
        if (left == image || (service.ImageUpdates is null && !UpdateSettings.IsFollowing(service.Spec)))
        {
            return service;
        }

        var updates = service.ImageUpdates ?? new ImageUpdates();
        var rejected = updates.Rejected.Remove(left).Remove(image).Add(left).TakeLast(MaxRejected);
        service = service with { ImageUpdates = updates with { Rejected = [.. rejected], Available = left } };
        return updates.History is [.., var last] && last.To == left
            ? WithOutcome(service, ImageUpdateState.RolledBack, message, now)
            : service;
    }

    /// <summary>Records a user's update, which ends an automatic one only if it changes the image.</summary>
    /// <param name="service">The service after the update.</param>
    internal static Service Updated(Service service, string before, DateTimeOffset now)
    {
        var image = service.Spec.Task.Container.Image;
        if (service.ImageUpdates is not { } updates || image == before)
        {
            return service;
        }

        updates = updates with { Available = "", Problem = "", ManagerTag = "", Rejected = updates.Rejected.Remove(image) };
        return End(service with { ImageUpdates = updates }, ImageUpdateState.Superseded, "a user chose another image", now);
    }

    private static Service WithOutcome(Service service, ImageUpdateState state, string message, DateTimeOffset now)
    {
        var history = service.ImageUpdates!.History;
        var ended = history[^1] with { State = state, Message = message, EndedAt = now };
        return service with { ImageUpdates = service.ImageUpdates with { History = history.SetItem(history.Length - 1, ended) } };
    }
}
