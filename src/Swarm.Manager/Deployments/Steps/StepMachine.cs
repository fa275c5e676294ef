using System.Diagnostics;
using Swarm.Model;
using static Swarm.Model.StepState;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>What a transition does besides changing the step's state. <see cref="StepEffects"/> carries it out.</summary>
internal enum StepEffect
{
    None,
    WriteSpec,
    RemoveService,
    StopUpdate,
    FailDeployment,
    HoldJob,
    BarService,
    StopCanaries,
    RollBackService,
    RestoreSpec,
}

/// <param name="To">Is <c>null</c> if the state stays.</param>
internal sealed record Transition(StepState[] From, StepEvent Event, StepState? To, StepEffect Effect = StepEffect.None);

/// <summary>The transitions of a deployment's step (docs/architecture/deployments.md). Nothing else changes its state.</summary>
internal static class StepMachine
{
    private static readonly StepState[] UnderWay = [Running, Holding, RollingBack];

    internal static readonly Transition[] Table =
    [
        new([Waiting, .. UnderWay, Done], StepEvent.Overtaken, Superseded),
        new([Waiting, .. UnderWay], StepEvent.Blocked, null),
        new([Waiting, .. UnderWay], StepEvent.BlockedTooLong, Failed, StepEffect.FailDeployment),
        // Before the step has begun.
        new([Waiting], StepEvent.Unblocked, null),
        new([Waiting], StepEvent.WatchDue, Running),
        new([Waiting], StepEvent.ChangeDue, Running, StepEffect.WriteSpec),
        new([Waiting], StepEvent.JobReturnDue, Done, StepEffect.WriteSpec),
        new([Waiting], StepEvent.RemovalDue, Done, StepEffect.RemoveService),
        // While it is under way.
        new(UnderWay, StepEvent.Stranded, Waiting),
        new(UnderWay, StepEvent.CanariesWait, Holding),
        new(UnderWay, StepEvent.Progressing, Running),
        new(UnderWay, StepEvent.UpdateStuck, Running, StepEffect.StopUpdate),
        new(UnderWay, StepEvent.GivenUp, Failed, StepEffect.FailDeployment),
        new(UnderWay, StepEvent.OutcomeUnknown, Failed, StepEffect.FailDeployment),
        new(UnderWay, StepEvent.Converged, Done),
        new(UnderWay, StepEvent.ServiceRollsBack, RollingBack, StepEffect.FailDeployment),
        new(UnderWay, StepEvent.RollbackCompleted, RolledBack, StepEffect.FailDeployment),
        new(UnderWay, StepEvent.RollbackStuck, Failed, StepEffect.FailDeployment),
        // After the deployment has failed.
        new([Running, Failed], StepEvent.JobOutlasts, null, StepEffect.HoldJob),
        new([Failed], StepEvent.NewServiceOutlasts, null, StepEffect.BarService),
        new([Holding], StepEvent.CanariesOutlast, null, StepEffect.StopCanaries),
        new([Running, Holding, Done], StepEvent.Follows, RollingBack, StepEffect.RollBackService),
        new([Running, Holding, Done], StepEvent.FollowsAtOnce, RolledBack, StepEffect.RestoreSpec),
        new([Running, Holding, Done], StepEvent.CannotFollow, Failed),
    ];

    internal static bool IsUnderWay(this DeploymentStep step) => UnderWay.Contains(step.State);

    internal static Transition Next(StepState state, StepEvent happened) =>
        Array.Find(Table, row => row.Event == happened && row.From.Contains(state))
        ?? throw new UnreachableException($"a step in the state {state} cannot have the event {happened}");
}
