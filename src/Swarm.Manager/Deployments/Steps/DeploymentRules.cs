using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Takes a deployment one round further: judges the steps that run, begins those that are due, and ends it.</summary>
internal static class DeploymentRules
{
    internal static void Apply(DeploymentPass pass)
    {
        if (pass.View.HasLostItsStack(pass.Deployment))
        {
            End(pass, DeploymentOutcome.Superseded, "the stack was removed");
            return;
        }

        foreach (var step in pass.Deployment.Steps.Where(StepVerdict.IsUnderWay))
        {
            StepVerdict.Judge(pass, step);
        }

        if (pass.Deployment.FailedAt is null && !pass.HasWritten)
        {
            StepStart.BeginDue(pass);
        }

        if (pass.Deployment is { FailedAt: not null, IsFirst: false })
        {
            WindDown(pass);
        }

        // The successor of a pruned service may be the one that was superseded.
        var steps = pass.Deployment.Steps;
        var lost = steps.FirstOrDefault(step => step.State == StepState.Superseded);
        var open = steps.Where(step => pass.Deployment.FailedAt is null && (lost is null || step.Action < StepAction.Remove));
        if (pass.HasWritten || steps.Any(StepVerdict.IsUnderWay) || open.Any(step => step.State == StepState.Waiting))
        {
            return;
        }

        if (lost is not null)
        {
            End(pass, DeploymentOutcome.Superseded, $"service {lost.Name}: {lost.Text}");
        }
        else
        {
            End(pass, DeploymentOutcome.Completed, "");
        }
    }

    private static void End(DeploymentPass pass, DeploymentOutcome outcome, string cause) =>
        pass.Deployment = Succession.Ended(pass.Deployment, outcome, cause, pass.Now);

    /// <summary>Keeps a failed deployment from going live later. Updates that are going well continue to their end.</summary>
    private static void WindDown(DeploymentPass pass)
    {
        var steps = pass.Deployment.Steps;
        var returns = steps.Any(step => step.State is StepState.RollingBack or StepState.RolledBack);
        foreach (var step in steps.TakeWhile(_ => pass.HasRoom))
        {
            if (pass.ServiceOf(step) is not { } service)
            {
                continue;
            }

            if (step is { IsJob: true, State: StepState.Running or StepState.Failed, To: > 0 } && service.Job is { IsHeld: false })
            {
                pass.Write(StackJobs.Held(service, letsTasksFinish: true));
            }
            else if (step is { State: StepState.Failed, HasBegun: true, From: 0 } && IsStillTried(pass, service))
            {
                pass.Write(DependencyGate.Barred(service));
            }
            else if (returns && FollowsRollbacks(step, service))
            {
                RollBack(pass, step, service);
            }
            else if (step.State == StepState.Holding && service.Update?.Phase == UpdatePhase.Holding)
            {
                pass.Write(UpdateFailure.Stop(pass.View, service, UpdateCause.Deployment, CauseOf(pass)));
            }
        }
    }

    /// <summary>A new service that runs in some slots is in service, and must get its replacements.</summary>
    private static bool IsStillTried(DeploymentPass pass, Service created) =>
        created.Job is null && !DependencyGate.IsBarred(created) && StepProgress.Of(pass.View, created).Done == 0;

    private static bool FollowsRollbacks(DeploymentStep step, Service service) =>
        step is { Action: StepAction.Apply, From: > 0, State: StepState.Running or StepState.Holding or StepState.Done }
        && service is { Job: null, Spec.Update.FailureAction: FailureAction.Rollback }
        && step.From != step.To
        && StepVerdict.HasRelease(service, step.To);

    private static void RollBack(DeploymentPass pass, DeploymentStep step, Service service)
    {
        try
        {
            var target = DeploymentUndo.TargetOf(service, [step]);
            if (target.Revision == service.History.Current)
            {
                // Its release is the one from before, so only settings return.
                pass.Write(ServiceWrites.Restored(pass.View, service, target.Spec, pass.Deployment.Author));
                pass.Set(step with { State = StepState.RolledBack, Text = $"update rolled back due to {CauseOf(pass)}" });
                return;
            }

            RollbackTarget.Check(pass.View, service, target.Spec);
            var rollback = new ServiceUpdate
            {
                To = target.Revision,
                Cause = UpdateCause.Deployment,
                CauseText = CauseOf(pass),
            };
            pass.Write(Revisions.GiveUp(service, target.Spec, rollback, pass.Now));
            pass.Set(step with { State = StepState.RollingBack });
            pass.Excuse(step);
        }
        catch (ControlException e)
        {
            pass.Set(step with { State = StepState.Failed, Text = $"it cannot be rolled back: {e.Reason}" });
        }
    }

    private static string CauseOf(DeploymentPass pass) => $"the failure of deployment {pass.Deployment.Number}: {pass.Deployment.Cause}";
}
