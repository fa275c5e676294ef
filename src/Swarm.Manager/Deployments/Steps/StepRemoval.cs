using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Removes the services that a deployment prunes. Each stays in service for as long as it can.</summary>
internal static class StepRemoval
{
    /// <summary>Returns the removal whose turn has come, or <c>null</c>.</summary>
    /// <param name="due">The steps that could begin now.</param>
    internal static DeploymentStep? Next(Draft draft, List<DeploymentStep> due)
    {
        if (draft.HasFailed)
        {
            return null;
        }

        var waiting = draft.Steps.Where(step => step is { IsRemoval: true, State: StepState.Waiting });
        var haveAllBegun = draft.Steps.All(step => step.Staged is null);
        if (haveAllBegun)
        {
            return draft.Steps.Any(step => step.State == StepState.Superseded) ? null : waiting.FirstOrDefault();
        }

        return waiting.FirstOrDefault(step => step.Action == StepAction.MakeWay && due.Exists(next => IsInTheWay(draft, step, next)));
    }

    internal static Draft Apply(Draft draft, DeploymentStep step)
    {
        if (draft.ServiceOf(step) is not { } service)
        {
            return draft;
        }

        if (RemovedServices.After(draft.View, service) is { } cluster)
        {
            draft = draft.Writing(cluster);
        }

        var removed = draft.View.RunsOf(service.Id).Where(run => !run.PendingDelete).Append(service);
        return removed.Aggregate(draft, (current, one) => current.Writing(one with { PendingDelete = true }));
    }

    /// <summary>Returns whether the next step may take over the data of a pruned service, or needs its port or site.</summary>
    private static bool IsInTheWay(Draft draft, DeploymentStep pruned, DeploymentStep next)
    {
        var present = draft.ServiceOf(next);
        var gained = SourcesOf(next.Staged).Except(SourcesOf(present?.Spec));
        var hasData = draft.ServiceOf(pruned)?.Spec is { } old && (SourcesOf(old).Any() || MountClass.IsSingle(old));
        if (hasData && gained.Any())
        {
            return true;
        }

        try
        {
            References.Check(draft.View, next.Staged!, present?.Id);
            return false;
        }
        catch (ControlException)
        {
            // The step reports the refusal if it outlasts the removals.
            return true;
        }
    }

    private static IEnumerable<string> SourcesOf(ServiceSpec? spec) =>
        spec?.Task.Container.Mounts.Select(mount => mount.Source).Where(source => source.Length > 0) ?? [];
}
