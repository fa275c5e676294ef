using Swarm.Manager.Allocation;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// A slot has the revision that an update gave it, whatever happens to its tasks. The result is a model: the task whose spec is copied,
/// or <c>null</c> for the current revision.
/// </summary>
internal static class SlotRevision
{
    /// <summary>An update that cannot go on gives its revision to no new slot.</summary>
    internal static SwarmTask? OfNew(ServicePass pass)
    {
        var (update, history) = (pass.Service.Update, pass.Service.History);
        var isStopped = pass.Update.IsConfined || (pass.Update.IsOnTrial && update!.Wait == UpdateObstacle.Placement);
        if (!isStopped || history.StateOf(history.Previous) is null or RevisionState.Failed)
        {
            return null;
        }

        var previous = pass.Service.PreviousSpec!;
        return new SwarmTask
        {
            Spec = Slots.TaskFactory.SpecOf(previous),
            Revision = history.Previous,

            // The scheduler groups tasks by this version, so it must be one that no other spec has.
            SpecVersion = long.MinValue + history.Previous,
            ServiceLabels = previous.Annotations.Labels,
            Status = new() { HostPorts = HostPorts.Of(previous) },
        };
    }

    internal static SwarmTask? Of(ServicePass pass, Slot slot)
    {
        var last = slot.LastHolder!;

        // An update takes at once a slot that would stay empty, and one whose data has moved to a node for the new revision.
        var isGiven = !pass.Update.IsUnfinished || !pass.MayRestart(slot, last) || MoveGate.Stops(pass, last);
        var isKept = !isGiven || pass.Update.IsConfined || pass.Update.HasFailedIn(slot.Key) || EligibleNodes.Exclude(pass, slot.Key);
        return pass.HasDrifted(last) && isKept ? last : null;
    }

    /// <summary>Returns whether the slot may pass to a successor with this revision.</summary>
    internal static bool Allows(ServicePass pass, SlotState state, SwarmTask next)
    {
        if (pass.HasDrifted(next))
        {
            var isUnderway = next.Status.State >= TaskState.Assigned || Of(pass, state.Slot) is not null;
            return state.Condition != SlotCondition.Outdated && pass.HasSpecOf(next, state.Slot.Holder) && isUnderway;
        }

        var isOfUpdate = state.Condition is SlotCondition.Outdated or SlotCondition.Ended || next.IsFallback || !pass.Update.IsOnTrial;
        return Of(pass, state.Slot) is not { } model || pass.HasSpecOf(next, model) || (isOfUpdate && !pass.Update.IsHalted);
    }
}
