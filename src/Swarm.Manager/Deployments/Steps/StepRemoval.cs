using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Removes the services that a deployment prunes. Each stays in service for as long as it can.</summary>
internal static class StepRemoval
{
    /// <param name="due">The steps that could begin now.</param>
    internal static DeploymentStep? Next(DeploymentPass pass, List<DeploymentStep> due)
    {
        var steps = pass.Deployment.Steps;
        var waiting = steps.Where(step =>
            step is { Action: >= StepAction.Remove, State: StepState.Waiting } && pass.Deployment.FailedAt is null
        );
        if (steps.All(step => step.Staged is null))
        {
            return steps.Any(step => step.State == StepState.Superseded) ? null : waiting.FirstOrDefault();
        }

        return waiting.FirstOrDefault(step => step.Action == StepAction.MakeWay && due.Exists(next => IsInTheWay(pass, step, next)));
    }

    internal static void Apply(DeploymentPass pass, DeploymentStep step)
    {
        pass.Set(step with { State = StepState.Done, Text = "" });
        if (pass.ServiceOf(step) is not { } service)
        {
            return;
        }

        if (RemovedServices.After(pass.View, service) is { } cluster)
        {
            pass.Write(cluster);
        }

        foreach (var removed in pass.View.RunsOf(service.Id).Where(run => !run.PendingDelete).Append(service))
        {
            pass.Write(removed with { PendingDelete = true });
        }
    }

    /// <summary>Returns whether the next step may take over the data of a pruned service, or needs its port or site.</summary>
    private static bool IsInTheWay(DeploymentPass pass, DeploymentStep pruned, DeploymentStep next)
    {
        var present = pass.ServiceOf(next);
        var gained = SourcesOf(next.Staged).Except(SourcesOf(present?.Spec));
        var hasData = pass.ServiceOf(pruned)?.Spec is { } old && (SourcesOf(old).Any() || MountClass.IsSingle(old));
        if (hasData && gained.Any())
        {
            return true;
        }

        try
        {
            References.Check(pass.View, next.Staged!, present?.Id);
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
