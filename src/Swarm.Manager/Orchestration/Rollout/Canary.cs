using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>Holds an update after the slots of its <see cref="CanaryLabel"/>.</summary>
internal static class Canary
{
    /// <summary>Returns how many more slots the update may take.</summary>
    internal static long RoomOf(ServicePass pass)
    {
        if (pass.Update.IsHalted)
        {
            return 0;
        }

        // A slot that has no node for any revision shows nothing.
        var canaries = pass.Kept.Where(slot =>
            slot.Live.Any(task => !pass.HasDrifted(task) && (!pass.IsUnplaceable(task) || pass.Serves(slot.Holder!)))
        );
        return CanaryLabel.Limits(pass.Service) ? CanaryLabel.CountIn(pass.Service.Spec)!.Value - canaries.Count() : long.MaxValue;
    }

    /// <summary>Returns whether the update has taken all the slots that it may, and their new tasks run.</summary>
    internal static bool AreRunning(ServicePass pass, List<SlotState> slots) =>
        !pass.Update.IsOnTrial
        && !slots.Exists(slot => slot.Progress is SlotProgress.Preparing or SlotProgress.Starting)
        && (RoomOf(pass) <= 0 || !slots.Exists(slot => slot is { Progress: SlotProgress.Outdated, Condition: not SlotCondition.Excluded }));

    /// <summary>Returns whether a waiting update has too few canaries, and can take slots for them without taking all that serve.</summary>
    internal static bool AreLost(ServicePass pass, List<SlotState> slots)
    {
        var missing = CanaryLabel.CountIn(pass.Service.Spec) - pass.Kept.Count(slot => !slot.Live.All(pass.HasDrifted));
        var atHand = slots
            .Where(slot => slot.Progress == SlotProgress.Outdated)
            .Where(slot => !EligibleNodes.Exclude(pass, slot.Slot.Key))
            .Select(slot => slot.Slot.Holder!)
            .Where(pass.Serves)
            .Where(holder => NodeHealth.TakesTasks(pass.View.Nodes.Find(holder.NodeId)!));
        return missing > 0 && atHand.Count() > missing;
    }

    /// <summary>Scaling down keeps the waiting canaries that serve, as long as it keeps another slot too.</summary>
    internal static bool Stays(ServicePass pass, Slot slot) =>
        pass.Service is { Update.Phase: UpdatePhase.Holding, Spec: var spec }
        && (ulong?)CanaryLabel.CountIn(spec) < spec.Replicas
        && slot.Live.Where(pass.Serves).Any(task => !pass.HasDrifted(task));

    internal static ServiceUpdate Held(Service service) =>
        service.Update! with
        {
            Phase = UpdatePhase.Holding,
            Wait = UpdateObstacle.Promotion,
            WaitText = $"waiting for the promotion of its canaries: swarm service promote {service.UniqueName}",
        };

    internal static ServiceUpdate Released(ServiceUpdate update, DateTimeOffset now) =>
        update with
        {
            Phase = UpdatePhase.Running,
            Wait = UpdateObstacle.None,
            ProgressAt = now,
        };
}
