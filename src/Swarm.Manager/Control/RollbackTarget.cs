using Swarm.Manager.Requests;
using Swarm.Manager.Rollout;
using Swarm.Manager.Scaling;
using Swarm.Manager.Updates;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Finds the spec that a user's rollback returns to. A <see cref="ControlException"/> names what is gone.</summary>
internal static class RollbackTarget
{
    /// <param name="revision">A number of the history, or <c>null</c> for the previous spec.</param>
    internal static ServiceSpec Of(Service service, int? revision)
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
            var previous = service.PreviousSpec
                ?? throw ControlException.FailedPrecondition($"service {service.Id} does not have a previous spec");
            return ScaleRule.WithReplicas(previous, service.Spec);
        }

        if (service.History.Find(number) is null)
        {
            var kept = string.Join(", ", service.History.Revisions.Select(one => one.Number));
            throw ControlException.FailedPrecondition($"service {name} has no revision {number}: its history has {kept}");
        }

        if (number == service.History.Current)
        {
            throw ControlException.FailedPrecondition($"revision {number} is already the current one of service {name}");
        }

        var spec = RevisionArchive.SpecOf(service, number)
            ?? throw ControlException.FailedPrecondition(
                $"the settings of revision {number} were not kept, because the history exceeds {RevisionArchive.MaxBytes >> 10} KiB"
            );

        // The load and the credentials of that time say nothing about today's.
        spec = UpdateRules.WithCredentialsOf(service.Spec, spec) with { Replicas = service.Spec.Replicas };
        return ScaleRule.WithReplicas(spec, service.Spec);
    }

    internal static void Check(StoreView view, Service service, ServiceSpec target)
    {
        References.Check(view, target, service.Id);
        VolumeSharing.Check(view, target, service);
    }
}
