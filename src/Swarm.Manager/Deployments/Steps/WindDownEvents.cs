using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Model;
using Swarm.Model.Convergence;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Finds what could let a failed deployment go live later. Updates that are going well continue to their end.</summary>
internal static class WindDownEvents
{
    /// <summary>Returns <c>null</c> if the step needs nothing, or if this round can write no more.</summary>
    internal static Observation? Of(Draft draft, DeploymentStep step)
    {
        if (!draft.HasRoom || draft.ServiceOf(step) is not { } service)
        {
            return null;
        }

        // A step has no revision before it has begun, and a new service has none to return to.
        var isUnfinishedJob = step is { IsJob: true, State: StepState.Running or StepState.Failed, To: > 0 };
        if (isUnfinishedJob && service.Job is { IsHeld: false })
        {
            return new(StepEvent.JobOutlasts, step.Text) { Clock = draft.ClockOf(step) };
        }

        var isFailedNewService = step is { State: StepState.Failed, HasBegun: true, From: 0 };
        if (isFailedNewService && IsStillTried(draft, service))
        {
            return new(StepEvent.NewServiceOutlasts, step.Text);
        }

        if (FollowsRollbacks(step, service) && draft.Steps.Any(LeadsBack))
        {
            return Following(draft, step, service);
        }

        var hasCanaries = step.State == StepState.Holding && service.Update?.Phase == UpdatePhase.Holding;
        return hasCanaries ? new(StepEvent.CanariesOutlast, step.Text) : null;
    }

    /// <summary>Completes the words "due to".</summary>
    internal static string CauseOf(Deployment failed) => $"the failure of deployment {failed.Number}: {failed.Cause}";

    /// <summary>A new service that runs in some slots is in service, and must get its replacements.</summary>
    private static bool IsStillTried(Draft draft, Service created)
    {
        var getsTasks = created.Job is null && !DependencyGate.IsBarred(created);
        return getsTasks && Progress.Of(StoredFacts.Of(draft.View, created, draft.Now)).Done == 0;
    }

    private static bool LeadsBack(DeploymentStep step) =>
        step is { State: StepState.RollingBack or StepState.RolledBack, IsExcused: false, HasFollowed: false };

    /// <summary>A job, with or without a schedule, cannot ask to follow. It would go on with the rejected release.</summary>
    private static bool FollowsRollbacks(DeploymentStep step, Service service)
    {
        var isInEffect = step is { Action: StepAction.Apply, State: StepState.Running or StepState.Holding or StepState.Done };
        var hasWayBack = step.From > 0 && step.From != step.To;
        var follows = service.Job is null ? service.Spec.Update?.FailureAction == FailureAction.Rollback : step.State == StepState.Done;
        return isInEffect && hasWayBack && follows && StepSpecs.HasRelease(service, step.To);
    }

    private static Observation Following(Draft draft, DeploymentStep step, Service service)
    {
        try
        {
            var target = DeploymentUndo.TargetOf(service, [step]);
            RollbackTarget.Check(draft.View, service, target.Spec);
            var replacesTasks = service.Job is null && target.Revision != service.History.Current;
            var what = step.IsJob ? "it has run, and got its earlier specification again" : "update rolled back";
            return replacesTasks
                ? new(StepEvent.Follows, step.Text)
                : new(StepEvent.FollowsAtOnce, $"{what} due to {CauseOf(draft.Deployment)}");
        }
        catch (ControlException refusal)
        {
            return new(StepEvent.CannotFollow, $"it cannot be rolled back: {refusal.Reason}");
        }
    }
}
