using Swarm.Model.Convergence;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>What has happened to a step. <see cref="StepMachine"/> says what follows from it.</summary>
internal enum StepEvent
{
    /// <summary>Another command has removed its service, or has given it another release.</summary>
    Overtaken,

    /// <summary>It waits for a dependency, an earlier job or other steps, or the cluster refuses its spec for now.</summary>
    Blocked,
    BlockedTooLong,

    /// <summary>Nothing blocks it any more, and a later round begins it.</summary>
    Unblocked,
    WatchDue,
    ChangeDue,

    /// <summary>A rollback gives a job its earlier spec, and does not run it.</summary>
    JobReturnDue,
    RemovalDue,

    /// <summary>Its tasks wait for a dependency, and the deployment has failed.</summary>
    Stranded,
    CanariesWait,
    Progressing,
    UpdateStuck,

    /// <summary>Its update is paused, its tasks do not converge, or the rollback that it has asked for is stuck.</summary>
    GivenUp,

    /// <summary>Its job may still be running on a node that has been down for too long.</summary>
    OutcomeUnknown,
    Converged,
    ServiceRollsBack,
    RollbackCompleted,
    RollbackStuck,

    /// <summary>The deployment has failed, and its job could still be tried again.</summary>
    JobOutlasts,

    /// <summary>The deployment has failed, and its new service, which never ran, is still being tried.</summary>
    NewServiceOutlasts,

    /// <summary>The deployment has failed, and its canaries could still be promoted.</summary>
    CanariesOutlast,

    /// <summary>Another step's service rolls back, and this one returns to its earlier release.</summary>
    Follows,

    /// <summary>The same for a job, and for a service whose tasks need not be replaced for that.</summary>
    FollowsAtOnce,
    CannotFollow,
}

/// <summary>An event with what was seen of the step.</summary>
/// <param name="Text">For people: what the step waits for, or why it has failed. No rule reads it.</param>
internal sealed record Observation(StepEvent Event, string Text = "")
{
    /// <summary>The step's clock for the next round, or <c>null</c> if the time so far does not count.</summary>
    internal Patience? Clock { get; init; }

    /// <summary>When time alone completes the step.</summary>
    internal DateTimeOffset? NextLook { get; init; }

    /// <inheritdoc cref="Model.DeploymentStep.IsExcused"/>
    internal bool Excuses { get; init; }

    /// <summary>The task whose failure has ended the step, if the event knows one.</summary>
    internal string? FailedTaskId { get; init; }
}
