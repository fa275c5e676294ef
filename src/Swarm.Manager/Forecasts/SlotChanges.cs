using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>A change with the tasks that it is about.</summary>
/// <param name="Present">The task that has the slot and a node now.</param>
/// <param name="Next">The one that follows it, with a node or without.</param>
internal sealed record ChangedSlot(SlotChange Change, SwarmTask? Present, SwarmTask? Next);

/// <summary>Compares the slots of two views.</summary>
internal static class SlotChanges
{
    internal static IEnumerable<ChangedSlot> Between(StoreView before, StoreView after, Certainty certainty) =>
        from service in after.Services.UnionBy(before.Services, service => service.Id).OrderBy(NameOf, StringComparer.Ordinal)
        where service.Run is null && !HasSameTasks(before, after, service.Id)
        let old = Slot.Of(before, service)
        let now = Slot.Of(after, service)
        from key in old.Keys.Union(now.Keys).Order()
        select Of(service, key, old.GetValueOrDefault(key), now.GetValueOrDefault(key), certainty) into changed
        where changed is not null
        select changed;

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    private static bool HasSameTasks(StoreView before, StoreView after, string serviceId) =>
        before.TasksOfService(serviceId).SequenceEqual(after.TasksOfService(serviceId), ReferenceEqualityComparer.Instance);

    private static ChangedSlot? Of(Service service, SlotKey key, Slot? old, Slot? now, Certainty certainty)
    {
        var present = old?.Holder is { } had && HasNode(had) && VolumeMap.IsActive(had) ? had : null;
        var wasPlaced = old?.Holder is { } earlier && earlier.Id == now?.Holder?.Id && HasNode(earlier);
        if (now?.Holder is { } next && HasNode(next) && !wasPlaced)
        {
            return Changed(ArrivalOf(present, next), next);
        }

        if (WaitingIn(now) is { } waiting)
        {
            var losesTask = present is not null && !wasPlaced;
            return losesTask || !GoesOn(WaitingIn(old), waiting) ? Changed(SlotAction.Wait, waiting) : null;
        }

        var wasWanted = present is not null || WaitingIn(old) is not null;
        return wasWanted && now?.Holder is null ? Changed(SlotAction.Stop, next: null) : null;

        ChangedSlot Changed(SlotAction action, SwarmTask? next)
        {
            var waits = action == SlotAction.Wait;
            var change = new SlotChange(NameOf(service), key.Number, action, present?.NodeId ?? "", waits ? "" : next?.NodeId ?? "")
            {
                Reason = waits ? next!.Status.Error : "",
                KeepsRunning = waits && present is not null && wasPlaced,
                IsCertain = certainty.Covers(service.Id) || certainty.CoversPlacementOf(next),
            };
            return new(change, present, next);
        }
    }

    /// <summary>A wait that goes on is no news, not even with a new task that waits for the same reason.</summary>
    private static bool GoesOn(SwarmTask? earlier, SwarmTask waiting) =>
        earlier is not null && (earlier.Id == waiting.Id || earlier.Status.Error == waiting.Status.Error);

    private static SlotAction ArrivalOf(SwarmTask? present, SwarmTask next) =>
        present switch
        {
            null => SlotAction.Start,
            _ when present.NodeId == next.NodeId => SlotAction.Replace,
            _ => SlotAction.Move,
        };

    /// <summary>The task of a global service names its node before it has been assigned to it.</summary>
    private static bool HasNode(SwarmTask task) => task.Status.State >= TaskState.Assigned;

    private static SwarmTask? WaitingIn(Slot? slot) => slot?.Live.LastOrDefault(task => !HasNode(task));
}
