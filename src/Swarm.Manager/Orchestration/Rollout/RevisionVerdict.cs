using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>Decides whether the current revision of a service works. All other code reads the stored result.</summary>
internal static class RevisionVerdict
{
    /// <summary>A revision that has failed must run this long, because one that keeps crashing also runs now and then.</summary>
    internal static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(30);

    /// <summary>Returns the service with an update, and with the state of its current revision that follows.</summary>
    internal static Service With(ServicePass pass, List<SlotState> slots, ServiceUpdate? update)
    {
        var history = pass.Service.History;
        var service = pass.Service with { History = history.With(history.Find(history.Current)! with { State = Of(pass, slots, update) }) };
        return update == service.Update ? service : service.With(update!);
    }

    internal static RevisionState Of(ServicePass pass, List<SlotState> slots, ServiceUpdate? update) =>
        (pass.Service.History.StateOf(pass.Service.History.Current)!.Value, update) switch
        {
            (RevisionState.Stable, _) or (_, { Phase: UpdatePhase.Completed, HasPassedTrial: true }) => RevisionState.Stable,
            (_, { Phase: UpdatePhase.Paused, Kind: not UpdateKind.Rebalance }) => RevisionState.Failed,
            (var state, { Phase: UpdatePhase.Running or UpdatePhase.Holding }) => state,
            (RevisionState.Failed, _) => HasRecovered(pass, slots) ? RevisionState.Stable : RevisionState.Failed,
            _ when RunsEverywhere(pass, slots, pass.Update.FailureTime) => RevisionState.Stable,
            _ => slots.Exists(slot => slot.Slot.Holder?.Restarts > 1) ? RevisionState.Failed : RevisionState.OnTrial,
        };

    internal static bool HasRecovered(ServicePass pass, List<SlotState> slots) =>
        RunsEverywhere(pass, slots, RecoveryTime) && RunsEverywhere(pass, slots, pass.Update.Watch);

    private static bool RunsEverywhere(ServicePass pass, List<SlotState> slots, TimeSpan time) =>
        slots.FindAll(slot => slot.Progress != SlotProgress.Unavailable) is [_, ..] available
        && available.TrueForAll(slot => pass.IsSteady(slot.Slot, time));
}
