using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Labels;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Updates;

/// <summary>Makes a deployment of the automatic update of a service that waits for jobs, so that they run first.</summary>
public static class AutomaticDeployment
{
    /// <summary>Returns <c>null</c> if the update needs no deployment.</summary>
    internal static Deployment? Of(StoreView view, Service service, FoundTag found)
    {
        if (JobsOf(view, service) is not [_, ..] jobs)
        {
            return null;
        }

        var tag = UpdateSettings.TagOf(found.Image);
        var runs = jobs.Select(job =>
            StepSpecs.Applying(job, UpdateSettings.TagOf(job.Spec.Task.Container.Image) == tag ? WithImage(job) : job.Spec)
        );
        return new()
        {
            Stack = service.Stack(),
            Key = $"{service.Id}-{view.Index}",
            Kind = DeploymentKind.Automatic,
            Author = ImageHistory.Author,
            Steps = [.. runs, StepSpecs.Applying(service, UpdateRules.WithImage(service.Spec, found))],
        };

        ServiceSpec WithImage(Service job) => UpdateRules.WithCredentialsOf(service.Spec, UpdateRules.WithImage(job.Spec, found));
    }

    /// <summary>Holds back an update that would start, if a deployment of its stack is in the way or has failed with that image.</summary>
    internal static TagCheck Judge(StoreView view, Service service, TagCheck check, bool isForced)
    {
        if (check.Outcome != TagOutcome.Updating || check.Image == service.Spec.Task.Container.Image)
        {
            return check;
        }

        var hasJobs = JobsOf(view, service).Count > 0;
        if (
            view.RunningDeploymentOf(service) is { } running
            && (hasJobs || running.Steps.Any(step => step.ServiceId == service.Id && step.Action != StepAction.None))
        )
        {
            return new(TagOutcome.Waiting, check.Image, $"deployment {running.Number} of its stack is in progress");
        }

        if (hasJobs && DependencyGate.Reason(view, service) is { } reason)
        {
            return new(TagOutcome.Waiting, check.Image, reason);
        }

        return !isForced && ObstacleOf(view, service, check.Image, hasJobs) is { } obstacle
            ? new(TagOutcome.Blocked, check.Image, obstacle)
            : check;
    }

    /// <summary>Returns the automatic updates of a service, including those that have not got past their jobs.</summary>
    public static IEnumerable<ImageUpdate> HistoryOf(StoreView view, Service service)
    {
        var notBegun =
            from deployment in view.DeploymentsOf(service.Stack())
            where deployment.Kind == DeploymentKind.Automatic
            from step in deployment.Steps.TakeLast(1)
            where step.ServiceId == service.Id && !step.HasBegun
            select new ImageUpdate
            {
                From = step.FromImage,
                To = step.ToImage,
                StartedAt = deployment.Meta.CreatedAt,
                EndedAt = deployment.EndedAt,
                State = StateOf(deployment),
                Message = deployment.Cause,
            };
        return (service.ImageUpdates?.History ?? []).Concat(notBegun).OrderBy(update => update.StartedAt);
    }

    /// <summary>Nothing of a deployment that has failed or was undone may go live by itself: neither its image nor its job.</summary>
    private static string? ObstacleOf(StoreView view, Service service, string image, bool hasJobs)
    {
        var history = view.DeploymentsOf(service.Stack());
        var tried = history.FindLast(one => one.Steps.Any(step => step.ServiceId == service.Id && step.ToImage == image));
        if (tried is { Outcome: DeploymentOutcome.Failed })
        {
            return $"deployment {tried.Number} has failed with the image of the tag";
        }

        if (tried is not null && history.Exists(one => one.Undoes.Contains(tried.Number)))
        {
            return $"deployment {tried.Number} with the image of the tag was undone";
        }

        var open = hasJobs ? view.OpenFailureOf(service.Stack()) : null;
        return open is { Outcome: DeploymentOutcome.Failed, Kind: DeploymentKind.Release } && !open.HasUndoneItself(history)
            ? $"deployment {open.Number} has failed: deploy the stack again, or roll it back"
            : null;
    }

    private static ImageUpdateState StateOf(Deployment deployment) =>
        deployment.Outcome switch
        {
            DeploymentOutcome.Running => ImageUpdateState.Updating,
            DeploymentOutcome.Failed => ImageUpdateState.RolledBack,
            _ => ImageUpdateState.Superseded,
        };

    private static List<Service> JobsOf(StoreView view, Service service)
    {
        if (service.Job is not null)
        {
            return [];
        }

        return
        [
            .. StackJobs
                .AwaitedBy([service.Spec], name => Deployed(name)?.Spec)
                .Order(StringComparer.Ordinal)
                .Select(name => Deployed(name)!),
        ];

        Service? Deployed(string name) =>
            view.Services.FindByName(name) is { Job.IsDeployed: true } job && job.Stack() == service.Stack() ? job : null;
    }
}
