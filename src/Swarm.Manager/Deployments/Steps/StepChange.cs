using Swarm.Manager.Control;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.History;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Gives a service the spec that its step has staged.</summary>
internal static class StepChange
{
    /// <exception cref="Control.Requests.ControlException">The spec no longer suits the cluster, and nothing was changed.</exception>
    internal static void Apply(DeploymentPass pass, DeploymentStep step)
    {
        var (before, isRollback) = (pass.ServiceOf(step), pass.Deployment.Kind == DeploymentKind.Rollback);
        var after = before is null ? Created(pass, step.Staged!) : Changed(pass, step, before);
        if (step.IsJob && !isRollback)
        {
            var run = after.Job! with { Iteration = before?.Job!.Iteration + 1 ?? 0, LastExecution = pass.Now };

            // A task of a stopped run may only now reach its node.
            var wasStopped = before?.Job is { IsHeld: true, LetsTasksFinish: false };
            after = after with { Job = run with { IsHeld = false, LetsTasksFinish = !wasStopped, IsDeployed = true } };
        }

        var from = before is null ? 0 : OriginOf(before, after);
        if (before is { Job: null } && from == before.History.Current && DependencyGate.Reason(pass.View, before) is not null)
        {
            // A revision whose job has never succeeded is no way back, not even for a new replica.
            (after, from) = (after with { PreviousSpec = null, History = after.History with { Previous = 0 } }, 0);
        }

        // Only what was waited for is admitted.
        var isAdmitted = !pass.Deployment.IsFirst && !DeploymentPlan.HasNoTasks(after.Spec) && (after.Job is null || step.IsJob);
        pass.Write(isAdmitted ? DependencyGate.Admitted(after) : after);
        pass.Set(
            step with
            {
                ServiceId = after.Id,
                State = isRollback && after.Job is not null ? StepState.Done : StepState.Running,
                From = from,
                To = after.History.Current,
                FromImage = RevisionArchive.SpecOf(after, from)?.Task.Container.Image ?? step.FromImage,
                HasBegun = true,
                Staged = null,
                Text = "",
            }
        );
    }

    private static Service Created(DeploymentPass pass, ServiceSpec spec)
    {
        ServiceWrites.EnsureFree(pass.View, spec);
        var service = ServiceWrites.Created(pass.View, spec, pass.Ids, pass.Deployment.Author);
        foreach (var volume in Inheritance.VolumesOf(pass.View, service))
        {
            pass.Write(volume);
        }

        return service;
    }

    private static Service Changed(DeploymentPass pass, DeploymentStep step, Service service)
    {
        ServiceWrites.EnsureUpdatable(service.Spec, step.Staged!);
        var spec = WithLaterChanges(step, service);
        if (pass.Deployment.Kind == DeploymentKind.Rollback)
        {
            spec = AccessLabels.Keep(spec, service.Spec);
        }

        if (pass.Deployment.Kind == DeploymentKind.Automatic && service.Job is null)
        {
            return UpdateRules.Start(service, new(step.ToImage, spec.Task.Placement.ImagePlatforms), pass.Now);
        }

        if (pass.Deployment.Kind == DeploymentKind.Rollback && service.Job is null && step.To != step.From)
        {
            spec = ScaleRule.WithReplicas(spec, service.Spec);
            RollbackTarget.Check(pass.View, service, spec);
            return Revisions.Return(service, spec, new() { To = step.To }, pass.Now);
        }

        spec = DeploymentPlan.WithRestartsOf(service, spec);
        return pass.Deployment.Kind == DeploymentKind.Rollback
            ? ServiceWrites.Restored(pass.View, service, spec, pass.Deployment.Author)
            : ServiceWrites.Updated(pass.View, service, spec, pass.Deployment.Author);
    }

    /// <summary>
    /// Keeps what was set while the step waited, such as a number of replicas. A rollback meanwhile is no such change, but new protection
    /// stays in any case.
    /// </summary>
    private static ServiceSpec WithLaterChanges(DeploymentStep step, Service service) =>
        service.History.Current == step.From
            ? SpecParts.Carry(step.SettingsBefore ?? step.Staged!, service.Spec, step.Staged!)
            : AccessLabels.Keep(step.Staged!, service.Spec, earlier: step.SettingsBefore ?? step.Staged);

    /// <summary>Undoing a release that replaces or repeats a failed one leads to the last that has worked.</summary>
    private static int OriginOf(Service before, Service after)
    {
        var isRelease =
            SpecParts.IsOtherRelease(before.Spec, after.Spec) || before.Update is { Kind: UpdateKind.Update, Phase: UpdatePhase.Paused };
        return after.Job is null && isRelease && WayBack.RevisionOf(after) is > 0 and var back ? back : before.History.Current;
    }
}
