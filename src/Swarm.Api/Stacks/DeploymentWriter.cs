using Swarm.Api.Wire;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Migrations;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Describes deployments for the client and the page. Their specs stay out, because these may have passwords.</summary>
public static class DeploymentWriter
{
    /// <summary>Returns the deployments of a stack, oldest first.</summary>
    public static DeploymentInfo[] HistoryOf(StoreView view, string stack)
    {
        var history = view.DeploymentsOf(stack);
        var undone = UndoChoice.UndoneIn(history);
        return [.. history.Select(deployment => Write(view, deployment) with { IsUndone = undone.Contains(deployment.Number) })];
    }

    internal static DeploymentInfo Write(StoreView view, Deployment deployment) =>
        new(
            deployment.Key,
            deployment.Number,
            $"{deployment.Kind}".ToLowerInvariant(),
            deployment.Author,
            deployment.Message,
            view.TimeOfDay(deployment.Meta.CreatedAt).UtcDateTime,
            view.TimeOfDay(deployment.EndedAt)?.UtcDateTime,
            $"{deployment.Outcome}".ToLowerInvariant(),
            deployment.Cause,
            [.. deployment.Undoes],
            IsUndone: false,
            [.. deployment.Steps.Select(step => Write(deployment, step))]
        )
        {
            RolledBackBy = deployment.RollbackIn(view.DeploymentsOf(deployment.Stack))?.Number,
        };

    private static StepInfo Write(Deployment deployment, DeploymentStep step) =>
        new(
            step.Name,
            step.ServiceId,
            StateOf(deployment, step),
            IsChanged: step.IsChange,
            step.IsJob,
            step.From,
            step.HasBegun || !step.IsChange ? step.To : 0,
            step is { HasBegun: true, State: not (StepState.RollingBack or StepState.RolledBack) } ? step.ToImage : step.FromImage,
            step.ToImage,
            step.IsBuilt,
            step.Text
        )
        {
            IsBlocked = OlderSteps.Adopted(step).IsBlocked,
        };

    private static string StateOf(Deployment deployment, DeploymentStep step) =>
        step switch
        {
            { State: StepState.Waiting } when deployment is { Outcome: DeploymentOutcome.Running, FailedAt: null } => StepInfo.Waiting,
            { State: StepState.Waiting or StepState.Done, Action: StepAction.None or StepAction.Watch } => StepInfo.Unchanged,
            { State: StepState.Waiting } or { State: StepState.Failed, Action: StepAction.Apply, HasBegun: false } => StepInfo.NotBegun,
            { State: StepState.Done, Action: not StepAction.Apply } => "removed",
            { State: StepState.Done, IsJob: true } => deployment.Kind == DeploymentKind.Rollback ? "updated, not run" : "ran",
            { State: StepState.Done } => StepInfo.Updated,
            { State: StepState.Failed } => StepInfo.Failed,
            { State: StepState.RolledBack } => StepInfo.RolledBack,
            { State: StepState.Superseded } => StepInfo.Superseded,
            _ when deployment.Outcome != DeploymentOutcome.Running => "begun",
            { State: StepState.Holding } => StepInfo.Holding,
            { State: StepState.RollingBack } => StepInfo.RollingBack,
            _ => StepInfo.Running,
        };
}
