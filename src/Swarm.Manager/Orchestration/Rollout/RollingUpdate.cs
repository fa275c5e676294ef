using Swarm.Manager.History;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>
/// Keeps the record of a service's update: begins it, says what it waits for, and ends it. All its state is in the store, so a new
/// leader continues where the last one stopped. The steps of a pass return the changed service, or <c>null</c> if it stays.
/// </summary>
public static class RollingUpdate
{
    /// <summary>Every update waits for its tasks to start, so that is worth a message only if it lasts.</summary>
    private static readonly TimeSpan OrdinaryWait = TimeSpan.FromSeconds(10);

    internal static Service Start(Service service, ServiceUpdate update, DateTimeOffset now) =>
        service.With(update with { To = service.History.Current, StartedAt = now, ProgressAt = now });

    /// <summary>Describes an update or rollback that has not ended. Returns <c>null</c> if there is none.</summary>
    public static string? Unfinished(Service service) =>
        service.UpdateStatus?.State switch
        {
            UpdateState.Updating => "an update is in progress",
            UpdateState.RollbackStarted => "a rollback is in progress",
            UpdateState.Paused or UpdateState.RollbackPaused => service.UpdateStatus.Message,
            _ => null,
        };

    /// <summary>A revision gets one update. Slots that follow after its end begin no other.</summary>
    internal static Service? Begin(ServicePass pass)
    {
        var (service, held) = (pass.Service, pass.Slots.Values.Where(slot => slot.Holder is not null));
        if (service.Update is null && (held.Any(slot => pass.HasDrifted(slot.Holder!)) || ImageHistory.Current(service) is not null))
        {
            return Start(service, new() { From = WayBack.RevisionOf(service) }, pass.Now);
        }

        var isMoving =
            service.Update is null or { Phase: UpdatePhase.Completed }
            && held.Where(slot => slot.Successor is not { } next || !pass.IsUnplaceable(next))
                .Any(slot => slot.Holder!.IsRelocating && pass.Serves(slot.Holder));
        return isMoving ? Start(service, new() { Kind = UpdateKind.Rebalance, From = service.History.Current }, pass.Now) : null;
    }

    /// <summary>Records what the new tasks have shown, before any slot is acted on.</summary>
    internal static Service? Judge(ServicePass pass, List<SlotState> slots)
    {
        if (!pass.Update.IsActive)
        {
            return null;
        }

        var hasPassed = pass.Update.IsOnTrial && slots.Exists(slot => pass.IsSteady(slot.Slot, pass.Update.Trial));
        return UpdateFailure.Record(pass, slots)
            ?? (hasPassed ? pass.Service.With(pass.Service.Update! with { HasPassedTrial = true }) : null);
    }

    /// <summary>Follows a pass that found nothing to do.</summary>
    internal static Service? Review(ServicePass pass, List<SlotState> slots)
    {
        var (update, history) = (pass.Service.Update, pass.Service.History);
        switch (update?.Phase)
        {
            case UpdatePhase.Holding:
                return Canary.AreLost(pass, slots) ? pass.Service.With(Canary.Released(update, pass.Now)) : null;
            case UpdatePhase.Running:
                return Continue(pass, slots, update);
        }

        if (pass.Update.IsUnfinished && RevisionVerdict.HasRecovered(pass, slots))
        {
            return Complete(pass, slots, update! with { HasPassedTrial = true, Cause = UpdateCause.None, CauseText = "" });
        }

        return RevisionVerdict.Of(pass, slots, update) == history.Find(history.Current) ? null : RevisionVerdict.With(pass, slots, update);
    }

    private static Service? Continue(ServicePass pass, List<SlotState> slots, ServiceUpdate update)
    {
        var (wait, since) = (UpdateWait.Of(pass, slots), UpdateWait.Since(pass, slots));
        if (CanaryLabel.Limits(pass.Service) && Canary.AreRunning(pass, slots))
        {
            return pass.HasPassed(since, pass.Update.Watch) ? pass.Service.With(Canary.Held(pass.Service)) : null;
        }

        if (wait == UpdateWait.None && IsOver(pass, slots) && HasSettled(pass, update, since))
        {
            return Complete(pass, slots, update);
        }

        if (UpdateWait.IsOpenEnded(update.Wait) && update.Wait != wait.Reason)
        {
            update = update with { ProgressAt = pass.Now };
        }
        else if (UpdateFailure.TimedOut(pass, slots, wait, since) is { } failed)
        {
            return failed;
        }

        var shown = wait.Reason == UpdateObstacle.Start && !pass.HasPassed(since, OrdinaryWait) ? UpdateWait.None : wait;
        update = update with { Wait = shown.Reason, WaitText = shown.Text };
        return update == pass.Service.Update ? null : pass.Service.With(update);
    }

    /// <summary>Returns whether the new tasks have been watched for long enough, and the old ones have had a moment to stop.</summary>
    private static bool HasSettled(ServicePass pass, ServiceUpdate update, DateTimeOffset lastStep)
    {
        // After failures, one task that has lasted says little about the others, and so does one that the update has not started.
        var hasOlderTasks = pass
            .Kept.SelectMany(slot => slot.Live)
            .Any(task => task.Meta.CreatedAt < update.StartedAt && !pass.HasDrifted(task));
        var isTrialWeak = !update.FailedSlots.IsEmpty || (hasOlderTasks && pass.Update.Trial > TimeSpan.Zero);
        var watchesAll = isTrialWeak || ImageHistory.Current(pass.Service) is not null;
        var areWatched = watchesAll ? pass.HasPassed(lastStep, pass.Update.Watch) : HasStartedOnEachNode(pass);
        return areWatched && pass.StoppingTasks.All(task => pass.HasPassed(task.Meta.UpdatedAt, pass.Update.ShortWatch));
    }

    private static bool HasStartedOnEachNode(ServicePass pass) =>
        pass
            .Kept.SelectMany(slot => slot.Live)
            .Where(task => task.Restarts <= 1 && pass.Serves(task) && !pass.HasDrifted(task))
            .GroupBy(task => task.NodeId, task => task.Meta.UpdatedAt)
            .All(starts => pass.HasPassed(starts.Min(), pass.Update.NodeWatch));

    private static bool IsOver(ServicePass pass, List<SlotState> slots) =>
        !pass.Update.IsConfined && slots.TrueForAll(slot => slot.Progress != SlotProgress.Outdated && !pass.Update.IsOnTrial);

    /// <summary>The record keeps what went wrong, since the tasks that show it are removed in time.</summary>
    private static Service Complete(ServicePass pass, List<SlotState> slots, ServiceUpdate update)
    {
        update = update with
        {
            Phase = UpdatePhase.Completed,
            CompletedAt = pass.Now,
            Wait = UpdateObstacle.None,
            Slots = slots.Count,
            UnavailableSlots = slots.Count(slot => slot.Progress == SlotProgress.Unavailable),
            FailedSlots = [.. slots.Where(slot => slot.Progress == SlotProgress.Failed).Select(slot => $"{slot.Slot.Key}")],
        };
        var service = RevisionVerdict.With(pass, slots, update);
        return ImageHistory.End(service, ImageUpdateState.Completed, UpdateText.FailuresOf(update), pass.Now);
    }
}
