using Swarm.Manager.Control;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Model.Convergence;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Adds the records to a draft that the effect of a transition writes.</summary>
internal static class StepEffects
{
    /// <exception cref="Control.Requests.ControlException">The step's spec no longer suits the cluster.</exception>
    internal static Draft Apply(Draft draft, DeploymentStep step, Transition transition) =>
        transition.Effect switch
        {
            StepEffect.None => draft,
            StepEffect.WriteSpec => StepChange.Apply(draft, step),
            StepEffect.RemoveService => StepRemoval.Apply(draft, step),
            StepEffect.FailDeployment => Failed(draft, step, transition.Event),
            _ => draft.Writing(Changed(draft, step, draft.ServiceOf(step)!, transition.Effect)),
        };

    /// <summary>Only the first cause is kept, because the others follow from it.</summary>
    private static Draft Failed(Draft draft, DeploymentStep step, StepEvent happened)
    {
        var cause = happened switch
        {
            StepEvent.ServiceRollsBack or StepEvent.RollbackCompleted or StepEvent.RollbackStuck => $"service {step.Name} was rolled back",
            StepEvent.OutcomeUnknown => $"the outcome of job {step.Name} is unknown",
            StepEvent.BlockedTooLong when !step.HasBegun => $"service {step.Name} could not begin",
            _ when step.IsJob => $"job {step.Name} has failed",
            _ => $"service {step.Name} has failed",
        };
        return draft.HasFailed ? draft : draft with { Deployment = draft.Deployment with { FailedAt = draft.Now, Cause = cause } };
    }

    private static Service Changed(Draft draft, DeploymentStep step, Service service, StepEffect effect) =>
        effect switch
        {
            StepEffect.StopUpdate => UpdateFailure.Stop(draft.View, service, UpdateCause.Deadline, DelayOf(service)),
            StepEffect.HoldJob => StackJobs.Held(service, letsTasksFinish: true),
            StepEffect.BarService => DependencyGate.Barred(service),
            StepEffect.StopCanaries => UpdateFailure.Stop(
                draft.View,
                service,
                UpdateCause.Deployment,
                WindDownEvents.CauseOf(draft.Deployment)
            ),
            StepEffect.RollBackService => RollingBack(draft, step, service),
            StepEffect.RestoreSpec => StepChange.Restored(draft, service, DeploymentUndo.TargetOf(service, [step]).Spec),
            _ => throw new ArgumentOutOfRangeException(nameof(effect)),
        };

    private static string DelayOf(Service service)
    {
        var seconds = TimeLimits.Of(service.Spec).WithProblem.TotalSeconds;
        return $"a task that did not start within {seconds}s{UpdateFailure.Detail(service.Update!.WaitText)}";
    }

    private static Service RollingBack(Draft draft, DeploymentStep step, Service service)
    {
        var target = DeploymentUndo.TargetOf(service, [step]);
        var rollback = new ServiceUpdate
        {
            To = target.Revision,
            Cause = UpdateCause.Deployment,
            CauseText = WindDownEvents.CauseOf(draft.Deployment),
        };
        return Revisions.GiveUp(service, target.Spec, rollback, draft.Now);
    }
}
