using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>Renders Docker's status from the record of an update.</summary>
internal static class UpdateText
{
    internal static Service With(this Service service, ServiceUpdate update)
    {
        var kind = update.Kind == UpdateKind.Rebalance ? "rebalance" : "update";
        var rollback = update.Cause == UpdateCause.None ? "manually requested rollback" : $"update rolled back due to {update.CauseText}";
        var (state, message) = update switch
        {
            { Kind: UpdateKind.Rollback, Phase: UpdatePhase.Paused } => (
                UpdateState.RollbackPaused,
                $"rollback paused due to {update.CauseText}"
            ),
            { Kind: UpdateKind.Rollback, Phase: UpdatePhase.Completed } => (
                UpdateState.RollbackCompleted,
                update.Cause == UpdateCause.None ? "rollback completed" : $"rollback completed: {rollback}"
            ),
            { Kind: UpdateKind.Rollback, Wait: UpdateObstacle.None } => (UpdateState.RollbackStarted, rollback),
            { Kind: UpdateKind.Rollback } => (UpdateState.RollbackStarted, $"{rollback}; the rollback is {update.WaitText}"),
            { Phase: UpdatePhase.Completed } => (UpdateState.Completed, $"{kind} completed"),
            { Cause: UpdateCause.Schedule } => (UpdateState.Paused, "update paused because the scheduled restart timed out"),
            { Phase: UpdatePhase.Paused } => (UpdateState.Paused, $"update paused due to {update.CauseText}"),
            { Wait: UpdateObstacle.None } => (UpdateState.Updating, $"{kind} in progress"),
            _ => (UpdateState.Updating, $"{kind} is {update.WaitText}"),
        };
        message +=
            update.UnavailableSlots > 0 ? $", except for {update.UnavailableSlots} of {update.Slots} tasks that had no available node" : "";
        var status = new UpdateStatus
        {
            State = state,
            StartedAt = update.StartedAt,
            CompletedAt = update.CompletedAt,
            Message = FailuresOf(update) is [_, ..] failures ? $"{message}, but {failures}" : message,
            IsRebalance = update.Kind == UpdateKind.Rebalance,
            FailedSlots = update.FailedSlots,
        };
        return service with { Update = update, UpdateStatus = status };
    }

    /// <summary>Describes the failures that a completed update has tolerated, if any.</summary>
    internal static string FailuresOf(ServiceUpdate update) =>
        update is { Slots: > 0, FailedSlots.Length: > 0 and var failed } ? $"{failed} of {update.Slots} new tasks failed" : "";
}
