using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.History;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>
/// Returns the record that a valid spec gives a service, for requests and for the steps of deployments. A <see cref="ControlException"/>
/// says why the spec does not suit the other objects.
/// </summary>
internal static class ServiceWrites
{
    internal static void EnsureFree(StoreView view, ServiceSpec spec)
    {
        if (view.Services.FindByName(spec.Annotations.Name) is not null)
        {
            throw NameTaken(spec);
        }
    }

    internal static Service Created(StoreView view, ServiceSpec spec, IdSource ids, string author)
    {
        References.Check(view, spec, exceptService: null);
        AccessRules.EnsureProtected(view, spec, current: null);
        VolumeSharing.Check(view, spec, current: null);
        CronSettings.EnsureClearDays(view, spec, current: null);
        var service = new Service
        {
            Id = ids.NextId(),
            Spec = ScaleRule.WithReplicas(spec, current: null),
            DataName = Inheritance.NameOf(view, spec, current: null),
            Job = spec.Mode.IsJob() ? new JobStatus { LastExecution = view.Now, IsHeld = CronSettings.IsScheduled(spec) } : null,
        };
        return Revisions.Change(service, service.Spec, author, view.Now);
    }

    internal static Service Updated(StoreView view, Service service, ServiceSpec spec, string author)
    {
        References.Check(view, spec, service.Id);
        AccessRules.EnsureProtected(view, spec, service);
        VolumeSharing.Check(view, spec, service);
        CronSettings.EnsureClearDays(view, spec, service.Spec);
        return Changed(view, service, spec, author);
    }

    /// <summary>For a rollback that needs no earlier revision, because only settings return or the service is a job.</summary>
    internal static Service Restored(StoreView view, Service service, ServiceSpec spec, string author)
    {
        RollbackTarget.Check(view, service, spec);
        return Changed(view, service, spec, author);
    }

    private static Service Changed(StoreView view, Service service, ServiceSpec spec, string author)
    {
        spec = ScaleRule.WithReplicas(spec, service.Spec);
        var updated = Revisions.Change(service, spec, author, view.Now) with
        {
            DataName = Inheritance.NameOf(view, spec, service),
            SplitSources = VolumeSharing.KeptFor(spec, service),
        };

        // A request that finds an update unfinished tries that again, so a rollback afterwards undoes the update.
        var isRepeated = !SpecChanges.Differ(service.Spec, spec) && !new UpdateTerms(service).IsUnfinished;
        updated = updated with { Job = NextIteration(service, spec, view.Now), RepeatedAt = isRepeated ? updated.SpecVersion : 0 };
        return ImageHistory.Updated(updated, service.Spec.Task.Container.Image, view.Now);
    }

    internal static void EnsureUpdatable(ServiceSpec current, ServiceSpec wanted)
    {
        if (current.Mode != wanted.Mode)
        {
            throw new ControlException(501, "rpc error: code = Unimplemented desc = service mode change is not allowed");
        }

        if (current.Annotations.Name != wanted.Annotations.Name)
        {
            throw new ControlException(501, "rpc error: code = Unimplemented desc = renaming services is not supported");
        }
    }

    internal static ControlException NameTaken(ServiceSpec spec) =>
        ControlException.AlreadyExists($"name conflicts with an existing object: service {spec.Annotations.Name} already exists");

    /// <summary>Starts a new iteration of a job after a forced update. Other updates only affect tasks created later.</summary>
    private static JobStatus? NextIteration(Service service, ServiceSpec spec, DateTimeOffset now) =>
        service.Job is { } job && service.Spec.Task.ForceUpdate != spec.Task.ForceUpdate
            ? job with
            {
                Iteration = job.Iteration + 1,
                LastExecution = now,
                IsHeld = false,
                LetsTasksFinish = false,
            }
            : service.Job;
}
