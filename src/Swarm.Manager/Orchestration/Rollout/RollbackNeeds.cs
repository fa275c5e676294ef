using Swarm.Manager.Allocation;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.History;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>Keeps the way back open while an update has not completed.</summary>
internal static class RollbackNeeds
{
    /// <summary>Returns a service that may yet run an earlier or a staged spec which uses an object, or <c>null</c>.</summary>
    internal static Service? UserOf(StoreView view, Func<TaskSpec, bool> uses) =>
        view.Services.FirstOrDefault(service => service is { PendingDelete: false, Job: null } && EarlierSpecsOf(view, service).Any(uses))
        ?? view.StagedServices().FirstOrDefault(staged => uses(Slots.TaskFactory.SpecOf(staged.Spec)));

    /// <summary>As <see cref="UserOf"/>, for the secret with the users of a site.</summary>
    internal static Service? SiteOf(StoreView view, string secret) =>
        view.Services.FirstOrDefault(service => !service.PendingDelete && UsersAfterRollback(service) == secret)
        ?? view.StagedServices().FirstOrDefault(staged => AccessLabels.SecretOf(staged.Spec) == secret);

    /// <summary>Returns whether all that a spec names exists.</summary>
    internal static bool AreMet(StoreView view, ServiceSpec spec) =>
        spec.Task.Container.Secrets.All(secret => view.Secrets.Find(secret.Id) is not null)
        && spec.Task.Container.Configs.All(config => view.Configs.Find(config.Id) is not null)
        && (AccessLabels.SecretOf(spec) is not { } users || view.Secrets.FindByName(users) is not null)
        && NetworkNeeds.Requested(spec).All(network => view.Networks.Find(network.Target) is not null);

    /// <summary>Returns why the cluster cannot go back to a spec by itself, or <c>null</c>.</summary>
    internal static string? ObstacleOf(StoreView view, Service service, ServiceSpec target)
    {
        if (!AreMet(view, target))
        {
            return "a secret, config or network of the previous spec was removed";
        }

        // A service that is too large either way is better off with the spec that has worked.
        if (SpecSize.IsExceededBy(target) && !SpecSize.IsExceededBy(service.Spec))
        {
            return $"the previous spec has more than {SpecSize.MaxBytes >> 10} KiB";
        }

        return MisfitOf(service.Spec, target) ?? view.OpenedByRollback(service, target);
    }

    /// <summary>Returns why a label that the rollback keeps does not fit the rest of its spec, or <c>null</c>.</summary>
    internal static string? MisfitOf(ServiceSpec current, ServiceSpec target)
    {
        if (AccessLabels.In(current).Any() && ProblemOf(current) is null)
        {
            return ProblemOf(target);
        }

        // Older managers stored labels unchecked, and a rollback may restore those.
        var labels = target.Annotations.Labels;
        var kept = labels.RemoveRange(labels.Except(current.Annotations.Labels).Select(label => label.Key));
        var isOfKept = ProblemOf(target with { Annotations = target.Annotations with { Labels = kept } }) is not null;
        return isOfKept && ProblemOf(current) is null ? ProblemOf(target) : null;
    }

    /// <summary>Only the labels of sites, of access and of autoscaling depend on each other, or on the task's template.</summary>
    private static string? ProblemOf(ServiceSpec spec)
    {
        try
        {
            SiteLabels.Parse(spec);
            AccessLabels.Check(spec);
            ScaleLabels.Parse(spec);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    private static string? UsersAfterRollback(Service service) =>
        new UpdateTerms(service).IsUnfinished && WayBack.Of(service) is { } back
            ? AccessLabels.SecretOf(AccessLabels.Keep(back.Spec, service.Spec))
            : null;

    private static IEnumerable<TaskSpec> EarlierSpecsOf(StoreView view, Service service)
    {
        var (update, drift) = (new UpdateTerms(service), new SpecDrift(view, service));
        var specs = view.TasksOfService(service.Id)
            .Where(task => task.DesiredState <= TaskState.Running && drift.HasDrifted(task))
            .Where(task => !IsGivenUp(task) || update.HasFailedIn(SlotKey.Of(task, service.Spec.Mode)))
            .Select(task => task.Spec);
        return update.IsUnfinished && WayBack.Of(service) is { } back ? specs.Append(Slots.TaskFactory.SpecOf(back.Spec)) : specs;

        bool IsGivenUp(SwarmTask task) => service.Update?.Phase == UpdatePhase.Completed && NodeHealth.IsLost(view.Nodes.Find(task.NodeId));
    }
}
