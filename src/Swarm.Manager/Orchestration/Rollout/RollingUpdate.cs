using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>
/// Keeps the status of a service's update: begins it, says what it waits for, and ends it. All its state is in the store, so a new
/// leader continues where the last one stopped.
/// </summary>
internal static class RollingUpdate
{
    /// <summary>Start of the message of a rollback that no user requested. The cause follows.</summary>
    internal const string RolledBackPrefix = "update rolled back due to ";

    private const string RollbackWaits = "; the rollback is ";

    /// <summary>Each change of the message makes a client's concurrent update fail, so short waits are not reported.</summary>
    private static readonly TimeSpan OrdinaryWait = TimeSpan.FromSeconds(10);

    /// <summary>Returns the status of an update that the managers begin themselves.</summary>
    internal static UpdateStatus Started(DateTimeOffset now) =>
        new()
        {
            State = UpdateState.Updating,
            StartedAt = now,
            Message = "update in progress",
        };

    /// <summary>Describes an update or rollback that has not ended. Returns <c>null</c> if there is none.</summary>
    internal static string? Unfinished(Service service) =>
        service.UpdateStatus?.State switch
        {
            UpdateState.Updating => "an update is in progress",
            UpdateState.RollbackStarted => "a rollback is in progress",
            UpdateState.Paused or UpdateState.RollbackPaused => service.UpdateStatus.Message,
            _ => null,
        };

    /// <summary>Returns whether a user has requested the rollback, and nothing went wrong in it.</summary>
    internal static bool IsCleanRollback(UpdateStatus status) =>
        status is { State: UpdateState.RollbackCompleted, Message: "rollback completed" };

    internal static bool IsWaiting(UpdateStatus status) => status.Message.Contains(" is waiting", StringComparison.Ordinal);

    /// <summary>Returns the service with the status that must be stored before any slot is acted on, or <c>null</c> if it has it.</summary>
    internal static Service? Judge(ServicePass pass, List<SlotState> slots)
    {
        if (pass.Service.Spec.Mode.IsJob() || pass.Update.IsPaused)
        {
            return null;
        }

        return pass.Update.IsActive ? UpdateFailure.Record(pass, slots) : Begin(pass, slots);
    }

    /// <summary>Returns the service with a new status after a pass that found nothing to do, or <c>null</c> if it stays.</summary>
    internal static Service? Review(ServicePass pass, List<SlotState> slots)
    {
        if (!pass.Update.IsActive)
        {
            return null;
        }

        if (UpdateWait.Of(pass, slots) is not { } wait)
        {
            return IsOver(pass, slots) ? Completed(pass, slots) : WithWait(pass, null);
        }

        var since = UpdateWait.Since(pass, slots);
        return UpdateFailure.TimedOut(pass, wait, since)
            ?? WithWait(pass, wait.IsOrdinary && !pass.HasPassed(since, OrdinaryWait) ? null : wait.Text);
    }

    /// <summary>A slot that an update has passed over begins another one when its node is available.</summary>
    private static Service? Begin(ServicePass pass, List<SlotState> slots)
    {
        var stale = slots
            .Where(slot => slot.Progress is SlotProgress.Outdated or SlotProgress.Preparing || pass.Service.UpdateStatus is null)
            .Select(slot => slot.Slot.Holder)
            .OfType<SwarmTask>()
            .Where(pass.IsStale)
            .ToList();
        if (stale.Count == 0)
        {
            return null;
        }

        var status = Started(pass.Now);
        if (!stale.Exists(pass.HasDrifted))
        {
            status = status with { IsRebalance = true, Message = "rebalance in progress" };
        }
        else if (pass.Update.State == UpdateState.RollbackCompleted)
        {
            status = status with { State = UpdateState.RollbackStarted, Message = "rollback in progress" };
        }

        return pass.Service with
        {
            UpdateStatus = status,
        };
    }

    private static Service? WithWait(ServicePass pass, string? wait)
    {
        var status = pass.Service.UpdateStatus!;
        var message = (pass.Update.IsRollingBack, wait) switch
        {
            (true, null) => CauseOfRollback(status),
            (true, _) => CauseOfRollback(status) + RollbackWaits + wait,
            (false, null) => $"{KindOf(status)} in progress",
            (false, _) => $"{KindOf(status)} is {wait}",
        };
        return message == status.Message ? null : pass.Service with { UpdateStatus = status with { Message = message } };
    }

    /// <summary>Tasks may still fail during the monitor period after the last one has started.</summary>
    private static bool IsOver(ServicePass pass, List<SlotState> slots) =>
        !slots.Exists(slot => slot.Progress == SlotProgress.Outdated || (slot.Progress == SlotProgress.Monitored && pass.IsSpecOnTrial))
        && pass.HasPassed(UpdateWait.Since(pass, slots), pass.Update.Config.Monitor);

    /// <summary>The message keeps what went wrong, since the tasks that show it are removed in time.</summary>
    private static Service Completed(ServicePass pass, List<SlotState> slots)
    {
        var status = pass.Service.UpdateStatus!;
        var message = $"{KindOf(status)} completed";
        if (pass.Update.IsRollingBack && status.Message.StartsWith(RolledBackPrefix, StringComparison.Ordinal))
        {
            message += $": {CauseOfRollback(status)}";
        }

        if (slots.Count(slot => slot.Progress == SlotProgress.Unavailable) is > 0 and var left)
        {
            message += $", except for {left} of {slots.Count} tasks that had no available node";
        }

        var failed = slots.Count(slot => slot.Progress == SlotProgress.Failed);
        var failures = failed > 0 ? $"{failed} of {slots.Count} new tasks failed" : "";
        status = status with
        {
            State = pass.Update.IsRollingBack ? UpdateState.RollbackCompleted : UpdateState.Completed,
            CompletedAt = pass.Now,
            Message = failed > 0 ? $"{message}, but {failures}" : message,
        };
        return ImageHistory.End(pass.Service with { UpdateStatus = status }, ImageUpdateState.Completed, failures, pass.Now);
    }

    private static string CauseOfRollback(UpdateStatus status) => status.Message.Split(RollbackWaits)[0];

    private static string KindOf(UpdateStatus status) =>
        status switch
        {
            { State: UpdateState.RollbackStarted } => "rollback",
            { IsRebalance: true } => "rebalance",
            _ => "update",
        };
}
