using Swarm.Manager.History;
using Swarm.Manager.Labels;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Features.Updates;

public enum TagOutcome
{
    /// <summary>The service has the image of its tag.</summary>
    Current,

    /// <summary>An update has started.</summary>
    Updating,

    /// <summary>The update starts when the window opens or another update has ended.</summary>
    Waiting,

    /// <summary>The image of the tag was rolled back, or an earlier update is paused. Only a user can go on.</summary>
    Blocked,

    /// <summary>The tag could not be looked up.</summary>
    Failed,
}

/// <summary>The result of checking a tag.</summary>
/// <param name="Image">The image that the tag means, or empty if the check failed.</param>
/// <param name="Reason">Why the service is not updated, or empty.</param>
public sealed record TagCheck(TagOutcome Outcome, string Image, string Reason = "");

/// <summary>Decides what the image of a tag means for a service.</summary>
public static class UpdateRules
{
    /// <param name="isForced">Ignores the window, and that the image was rolled back.</param>
    internal static TagCheck Judge(Service service, UpdateSettings settings, string image, DateTimeOffset now, bool isForced = false)
    {
        var isPaused = service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackPaused;
        if (image == service.Spec.Task.Container.Image)
        {
            return isPaused ? new(TagOutcome.Blocked, image, service.UpdateStatus!.Message)
                : ImageHistory.Current(service) is not null ? new(TagOutcome.Updating, image)
                : new(TagOutcome.Current, image);
        }

        if (!isForced && service.ImageUpdates?.Rejected.Contains(image) == true)
        {
            return new(TagOutcome.Blocked, image, "the image of the tag was rolled back");
        }

        return RollingUpdate.Unfinished(service) is { } reason ? new(isPaused ? TagOutcome.Blocked : TagOutcome.Waiting, image, reason)
            : isForced || settings.IsOpen(now) ? new(TagOutcome.Updating, image)
            : new(TagOutcome.Waiting, image, "the window for updates is closed");
    }

    /// <summary>Returns the service with a started update. A job has no tasks to replace, so its update is complete at once.</summary>
    internal static Service Start(Service service, FoundTag found, DateTimeOffset now)
    {
        var (task, isJob) = (service.Spec.Task, service.Spec.Mode.IsJob());
        var updated = Revisions.Change(OlderServices.Adopted(service), WithImage(service.Spec, found), ImageHistory.Author, now);
        return ImageHistory.Add(
            isJob ? updated : RollingUpdate.Start(updated, new() { From = WayBack.RevisionOf(updated) }, now),
            new ImageUpdate
            {
                From = task.Container.Image,
                FromPlatforms = task.Placement.ImagePlatforms,
                To = found.Image,
                StartedAt = now,
                EndedAt = isJob ? now : null,
                State = isJob ? ImageUpdateState.Completed : ImageUpdateState.Updating,
                Timeout = UpdateSettings.Of(service.Spec)?.Timeout ?? UpdateDeadline.Default,
            }
        );
    }

    internal static ServiceSpec WithImage(ServiceSpec spec, FoundTag found) =>
        spec with
        {
            Task = spec.Task with
            {
                Container = spec.Task.Container with { Image = found.Image },
                Placement = spec.Task.Placement with { ImagePlatforms = found.Platforms ?? [] },
            },
        };

    /// <summary>Stores new credentials, also for a rollback to the same repository. Running tasks are not affected.</summary>
    internal static Service WithCredentials(Service service, string auth) =>
        service with
        {
            Spec = WithCredentials(service.Spec, auth),
            PreviousSpec =
                service.PreviousSpec is { } previous && RepositoryOf(previous) == RepositoryOf(service.Spec)
                    ? WithCredentials(previous, auth)
                    : service.PreviousSpec,
        };

    public static ServiceSpec WithCredentials(ServiceSpec spec, string auth) =>
        spec with
        {
            Task = spec.Task with { Container = spec.Task.Container with { RegistryAuth = auth } },
        };

    /// <summary>Gives an earlier spec the present credentials, if there are any for its repository.</summary>
    internal static ServiceSpec WithCredentialsOf(ServiceSpec present, ServiceSpec earlier) =>
        present.Task.Container.RegistryAuth is [_, ..] auth && RepositoryOf(present) == RepositoryOf(earlier)
            ? WithCredentials(earlier, auth)
            : earlier;

    private static string RepositoryOf(ServiceSpec spec)
    {
        var tag = UpdateSettings.TagOf(spec.Task.Container.Image);
        return tag[..tag.LastIndexOf(':')];
    }
}
