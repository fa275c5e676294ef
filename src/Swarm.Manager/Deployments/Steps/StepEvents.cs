using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Labels;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Model.Convergence;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Turns what it sees of a step that has begun into one event.</summary>
internal static class StepEvents
{
    internal static Observation Of(Draft draft, DeploymentStep step)
    {
        if (draft.ServiceOf(step) is not { } service)
        {
            return new(StepEvent.Overtaken, "it was removed before it converged");
        }

        if (LeavesRelease(step, service))
        {
            return OfRollback(draft, step, service);
        }

        if (!StepSpecs.HasRelease(service, step.To))
        {
            return new(StepEvent.Overtaken, "another command has given it another release");
        }

        // Only the services of a first deployment exist before their dependencies are met.
        if (DependencyGate.FirstUnmet(draft.View, service) is { } dependency)
        {
            var reason = DependencyGate.Unmet(draft.View, dependency)!;
            return draft.HasFailed ? new(StepEvent.Stranded, reason) : TurnEvents.Waits(draft, step, service.Spec, dependency, reason);
        }

        return OfConvergence(draft, step, service);
    }

    /// <summary>A deployment completes only if each service still has its release. Returns <c>null</c> if this one has.</summary>
    internal static Observation? OfDone(Draft draft, DeploymentStep step)
    {
        if (draft.HasFailed || step.IsRemoval)
        {
            return null;
        }

        if (draft.ServiceOf(step) is not { } service)
        {
            return new(StepEvent.Overtaken, "it was removed meanwhile");
        }

        // A service that follows its tag runs as written, whichever image that gives it.
        var updatesItself = step.Action == StepAction.None && UpdateSettings.IsFollowing(service.Spec);
        var isOvertaken = !updatesItself && !StepSpecs.HasRelease(service, step.To);
        return isOvertaken ? new(StepEvent.Overtaken, "another command has given it another release") : null;
    }

    /// <summary>
    /// Returns whether the service rolls back from the step's release, as from 3 to 2 after the step gave it 3. The step of a stack's
    /// rollback from 3 to 2 gives it 2, so that rollback is its ordinary progress.
    /// </summary>
    private static bool LeavesRelease(DeploymentStep step, Service service)
    {
        if (service.Update is not { Kind: UpdateKind.Rollback } rollback)
        {
            return false;
        }

        var hasJustLeft = rollback.From == step.To && rollback.To != step.To;
        return hasJustLeft || step.State == StepState.RollingBack;
    }

    private static Observation OfRollback(Draft draft, DeploymentStep step, Service service)
    {
        var rollback = service.Update!;
        if (rollback.Phase == UpdatePhase.Completed)
        {
            var isManual = rollback.Cause == UpdateCause.None;
            return new(
                StepEvent.RollbackCompleted,
                isManual ? "manually requested rollback" : $"update rolled back due to {rollback.CauseText}"
            );
        }

        // The time that the update has lost does not count against its rollback.
        var verdict = Judge(draft, service, step.State == StepState.RollingBack ? draft.ClockOf(step) : null);
        var isStuck = verdict.Standing is Standing.Stuck or Standing.Halted;
        return new(isStuck ? StepEvent.RollbackStuck : StepEvent.ServiceRollsBack, service.UpdateStatus!.Message) { Clock = verdict.Clock };
    }

    private static Observation OfConvergence(Draft draft, DeploymentStep step, Service service)
    {
        var verdict = Judge(draft, service, draft.ClockOf(step));
        Observation seen = verdict.Standing switch
        {
            Standing.Converged => new(StepEvent.Converged),
            Standing.Holding => new(StepEvent.CanariesWait, verdict.Reason),
            Standing.Halted => new(StepEvent.GivenUp, verdict.Reason),
            Standing.Stuck when !MustFailLast(draft, step) => OfStuck(draft, service, verdict),
            _ => new(StepEvent.Progressing),
        };
        return seen with { Clock = verdict.Clock, NextLook = verdict.SettlesAt };
    }

    private static Observation OfStuck(Draft draft, Service service, Verdict verdict) =>
        service.Update switch
        {
            // A rollback is better late than never, so it goes on without its deployment.
            { Kind: UpdateKind.Rollback, Phase: not UpdatePhase.Completed } => new(StepEvent.GivenUp, service.UpdateStatus!.Message),
            { Kind: UpdateKind.Update, Phase: not UpdatePhase.Completed } => new(
                draft.HasRoom ? StepEvent.UpdateStuck : StepEvent.Progressing
            ),
            _ when JobTasks.WaitOf(draft.View, service) is not null => new(StepEvent.OutcomeUnknown, verdict.Reason),
            _ => new(StepEvent.GivenUp, verdict.Reason) { FailedTaskId = verdict.Progress.FailedTaskId },
        };

    /// <summary>A service that is unchanged, or was already down, must not keep the others from their release.</summary>
    private static bool MustFailLast(Draft draft, DeploymentStep step)
    {
        // A job that has just finished still counts, because the steps that wait for it begin later in this round.
        var changes = draft.Stored.Steps.Where(other => other is { Action: StepAction.Apply, IsExcused: false });
        var areAtWork = changes.Any(other => other is { State: StepState.Running, IsBlocked: false });
        var awaitPromotion = changes.Any(other => other.State == StepState.Holding);
        return step.Action == StepAction.Watch ? areAtWork || awaitPromotion : step.IsExcused && areAtWork;
    }

    private static Verdict Judge(Draft draft, Service service, Patience? clock) =>
        ConvergenceJudge.Judge(StoredFacts.Of(draft.View, service, draft.Now), clock, draft.Now);
}
