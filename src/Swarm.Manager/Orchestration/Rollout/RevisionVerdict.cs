using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>Decides whether the current revision of a service works. All other code reads the stored result.</summary>
internal static class RevisionVerdict
{
    /// <summary>A revision that has failed must run this long, because one that keeps crashing also runs now and then.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(30);

    /// <summary>Returns the service with an update, and with the state of its current revision that follows.</summary>
    internal static Service With(ServicePass pass, List<SlotState> slots, ServiceUpdate? update)
    {
        var service = pass.Service with { History = pass.Service.History.With(Of(pass, slots, update)) };
        return update == service.Update ? service : service.With(update!);
    }

    internal static Revision Of(ServicePass pass, List<SlotState> slots, ServiceUpdate? update)
    {
        var revision = pass.Service.History.Find(pass.Service.History.Current)!;
        var exits = slots.Count > 0 && slots.TrueForAll(slot => pass.HasCompleted(slot.Slot) && slot.Slot.LastEnded!.Uptime < RecoveryTime);
        var next = (revision.State, update) switch
        {
            (RevisionState.Stable, _) or (_, { Phase: UpdatePhase.Completed, HasPassedTrial: true }) => RevisionState.Stable,
            (_, { Phase: UpdatePhase.Paused, Kind: not UpdateKind.Rebalance }) => RevisionState.Failed,
            (var state, { Phase: UpdatePhase.Running or UpdatePhase.Holding }) => state,
            (RevisionState.Failed, _) => HasRecovered(pass, slots) ? RevisionState.Stable : RevisionState.Failed,
            _ when RunsEverywhere(pass, slots, pass.Update.FailureTime) => RevisionState.Stable,
            _ => slots.Exists(slot => slot.Slot.Holder?.Restarts > 1) ? RevisionState.Failed : RevisionState.OnTrial,
        };
        return revision with { State = next, Exits = revision.Exits || (exits && next == RevisionState.Stable) };
    }

    /// <summary>A slot that is unavailable counts here if it has another revision, or a short outage would end a pause.</summary>
    internal static bool HasRecovered(ServicePass pass, List<SlotState> slots) =>
        !pass.Kept.Exists(slot => slot.Live.Any(pass.HasDrifted))
        && RunsEverywhere(pass, slots, pass.Update.Watch > RecoveryTime ? pass.Update.Watch : RecoveryTime);

    private static bool RunsEverywhere(ServicePass pass, List<SlotState> slots, TimeSpan time) =>
        slots.FindAll(slot => slot.Progress != SlotProgress.Unavailable) is [_, ..] available
        && available.TrueForAll(slot => pass.IsSteady(slot.Slot, time));
}
