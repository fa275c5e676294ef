using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.History;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Finds the spec that a user's rollback returns to. A <see cref="ControlException"/> names what is gone.</summary>
public static class RollbackTarget
{
    /// <param name="revision">A number of the history, or <c>null</c> for the previous spec.</param>
    public static WayBack Of(Service service, int? revision)
    {
        var back = Find(service, revision);
        return back with { Spec = AccessLabels.Keep(back.Spec, service.Spec) };
    }

    private static WayBack Find(Service service, int? revision)
    {
        var name = service.Spec.Annotations.Name;
        if (service.Spec.Mode.IsJob())
        {
            throw ControlException.FailedPrecondition(
                $"service {name} is a job, which cannot be rolled back: update it and run it again with --force"
            );
        }

        if (revision is not { } number)
        {
            var advice = service.History.Revisions.Length > 1 ? $": choose a revision with swarm service rollback --to N {name}" : "";
            var back = WayBack.Of(service)
                ?? throw ControlException.FailedPrecondition($"service {service.Id} does not have a previous spec{advice}");
            return back with { Spec = ScaleRule.WithReplicas(back.Spec, service.Spec) };
        }

        if (number == service.History.Current)
        {
            throw ControlException.FailedPrecondition($"revision {number} is already the current one of service {name}");
        }

        // The load of that time says nothing about today's.
        return new(number, ScaleRule.WithReplicas(SpecOf(service, number) with { Replicas = service.Spec.Replicas }, service.Spec));
    }

    /// <summary>Returns the spec of a revision, with today's credentials.</summary>
    internal static ServiceSpec SpecOf(Service service, int number)
    {
        if (service.History.Find(number) is not { } found)
        {
            var kept = string.Join(", ", service.History.Revisions.Select(one => one.Number));
            throw ControlException.FailedPrecondition($"service {service.UniqueName} has no revision {number}: its history has {kept}");
        }

        var spec = RevisionArchive.SpecOf(service, number)
            ?? throw ControlException.FailedPrecondition(
                $"the settings of revision {number} were not kept, because the history exceeds {RevisionArchive.MaxBytes >> 10} KiB"
            );

        // Older managers did not record which command had changed a setting, so all stay.
        if (!found.FollowsSettings && number != service.History.Previous)
        {
            spec = SpecParts.Carry(spec, service.Spec, onto: spec);
        }

        return UpdateRules.WithCredentialsOf(service.Spec, spec);
    }

    public static void Check(StoreView view, Service service, ServiceSpec target)
    {
        ServiceValidation.CheckSize(target);
        References.Check(view, target, service.Id);
        VolumeSharing.Check(view, target, service);
        if (RollbackNeeds.MisfitOf(service.Spec, target) is { } misfit)
        {
            throw ControlException.FailedPrecondition(
                $"a label that was set later does not fit that revision, so change it first: {misfit}"
            );
        }

        if (view.OpenedByRollback(service, target) is { } opened)
        {
            throw ControlException.FailedPrecondition($"a rollback ends no protection, so update the service instead: {opened}");
        }
    }
}
