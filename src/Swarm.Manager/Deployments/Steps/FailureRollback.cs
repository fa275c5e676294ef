using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>What follows a failed deployment whose user has asked for its rollback: that rollback, or the reason against it.</summary>
internal sealed record FailureRollback(Deployment? Rollback, string Obstacle)
{
    internal static FailureRollback Of(Draft draft)
    {
        var failed = draft.Deployment;
        var culprits = failed.Steps.Where(step => step.IsCulprit).ToList();
        var isExcused = culprits.Count > 0 && culprits.TrueForAll(step => step.IsExcused);
        var hasUpdatedOthers = failed.Steps.Any(step => step is { Action: StepAction.Apply, State: StepState.Done, IsJob: false });
        if (isExcused && hasUpdatedOthers)
        {
            return new(null, "the failure is due to a service that was already down");
        }

        try
        {
            var undo = DeploymentUndo.Of(draft.View, failed.Stack, new(failed.Number));
            var begun = new Deployment
            {
                Stack = failed.Stack,
                Key = draft.Ids.NextId(),
                Author = failed.Author,
            };
            return new(Succession.Fitted(draft.View, undo.ToDeployment(begun)), "");
        }
        catch (ControlException refusal)
        {
            return new(null, refusal.Reason);
        }
    }
}
