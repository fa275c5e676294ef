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
    /// <exception cref="Control.Requests.ControlException">The spec no longer suits the cluster.</exception>
    internal static Draft Apply(Draft draft, DeploymentStep step)
    {
        var before = draft.ServiceOf(step);
        var after = before is null ? Created(draft, step.Staged!) : Changed(draft, step, before);
        if (before is null)
        {
            draft = Inheritance.VolumesOf(draft.View, after).Aggregate(draft, (current, volume) => current.Writing(volume));
        }

        if (step.IsJob && draft.Deployment.Kind != DeploymentKind.Rollback)
        {
            after = after with { Job = NextRun(before?.Job, after.Job!, draft.Now) };
        }

        // After a first deployment whose migration failed, the service has a revision that never got past that job. No rollback and no
        // new replica may start it, so the service counts as new.
        var from = before is null ? 0 : OriginOf(before, after);
        var leavesCurrent = before is { Job: null } && from == before.History.Current;
        if (leavesCurrent && DependencyGate.Reason(draft.View, before!) is not null)
        {
            (after, from) = (after with { PreviousSpec = null, History = after.History with { Previous = 0 } }, 0);
        }

        // Only what was waited for is admitted.
        var startsTasks = !DeploymentPlan.HasNoTasks(after.Spec) && (after.Job is null || step.IsJob);
        var isAdmitted = startsTasks && !draft.Deployment.IsFirst;
        var begun = step with
        {
            ServiceId = after.Id,
            From = from,
            To = after.History.Current,
            FromImage = RevisionArchive.SpecOf(after, from)?.Task.Container.Image ?? step.FromImage,
            HasBegun = true,
        };
        return draft.Writing(isAdmitted ? DependencyGate.Admitted(after) : after).With(begun);
    }

    /// <summary>Returns a service with an earlier spec that replaces no task. A job does not run for it.</summary>
    internal static Service Restored(Draft draft, Service service, ServiceSpec spec)
    {
        var left = SpecParts.IsOtherRelease(service.Spec, spec) ? Revisions.Judged(service, isRejected: true) : service;
        return ServiceWrites.Restored(draft.View, left, DeploymentPlan.WithRestartsOf(service, spec), draft.Deployment.Author);
    }

    private static Service Created(Draft draft, ServiceSpec spec)
    {
        ServiceWrites.EnsureFree(draft.View, spec);
        return ServiceWrites.Created(draft.View, spec, draft.Ids, draft.Deployment.Author);
    }

    /// <summary>A new iteration keeps an earlier run from counting for this release.</summary>
    private static JobStatus NextRun(JobStatus? before, JobStatus after, DateTimeOffset now)
    {
        // Tasks of the earlier run may finish, unless --stop-jobs has stopped that run. One of them may only now reach its node.
        var wasStopped = before is { IsHeld: true, LetsTasksFinish: false };
        return after with
        {
            Iteration = before?.Iteration + 1 ?? 0,
            LastExecution = now,
            IsHeld = false,
            LetsTasksFinish = !wasStopped,
            IsDeployed = true,
        };
    }

    private static Service Changed(Draft draft, DeploymentStep step, Service service)
    {
        ServiceWrites.EnsureUpdatable(service.Spec, step.Staged!);
        var spec = WithLaterChanges(step, service);
        if (draft.Deployment.Kind == DeploymentKind.Rollback)
        {
            spec = AccessLabels.Keep(spec, service.Spec);
        }

        if (draft.Deployment.Kind == DeploymentKind.Automatic && service.Job is null)
        {
            return UpdateRules.Start(service, new(step.ToImage, spec.Task.Placement.ImagePlatforms), draft.Now);
        }

        if (draft.Deployment.Kind == DeploymentKind.Rollback && service.Job is null && step.To != step.From)
        {
            spec = ScaleRule.WithReplicas(spec, service.Spec);
            RollbackTarget.Check(draft.View, service, spec);
            return Revisions.Return(service, spec, new() { To = step.To }, draft.Now);
        }

        return draft.Deployment.Kind == DeploymentKind.Rollback
            ? Restored(draft, service, spec)
            : ServiceWrites.Updated(draft.View, service, DeploymentPlan.WithRestartsOf(service, spec), draft.Deployment.Author);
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
