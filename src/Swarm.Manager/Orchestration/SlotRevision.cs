using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.History;
using Swarm.Manager.Orchestration.Slots;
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
        var findsNoNode = pass.Update.IsOnTrial && pass.Service.Update!.Wait == UpdateObstacle.Placement;
        var back = pass.Update.IsConfined || findsNoNode ? WayBack.Of(pass.Service) : null;
        if (back is null || pass.Service.History.StateOf(back.Revision) is null or RevisionState.Failed)
        {
            return null;
        }

        return new SwarmTask
        {
            Spec = Slots.TaskFactory.SpecOf(back.Spec),
            Revision = back.Revision,

            // The scheduler groups tasks by this version, so it must be one that no other spec has.
            SpecVersion = long.MinValue + back.Revision,
            ServiceLabels = back.Spec.Annotations.Labels,
            Status = new() { HostPorts = HostPorts.Of(back.Spec) },
        };
    }

    internal static SwarmTask? Of(ServicePass pass, Slot slot)
    {
        var last = slot.LastHolder!;
        if (!pass.HasDrifted(last))
        {
            return null;
        }

        if (IsClosed(pass, slot))
        {
            return last;
        }

        // An update takes at once a slot that would stay empty, and one whose data has moved to a node for the new revision.
        var isGiven = !pass.Update.IsUnfinished || WouldStayEmpty(pass, slot, last) || MoveGate.Stops(pass, last);
        return isGiven ? null : last;
    }

    /// <summary>Returns whether the slot may pass to a successor with this revision.</summary>
    internal static bool Allows(ServicePass pass, SlotState state, SwarmTask next) =>
        pass.HasDrifted(next) ? AllowsEarlier(pass, state, next) : AllowsCurrent(pass, state, next);

    /// <summary>Returns whether the slot gets the current revision only if an update chooses it.</summary>
    private static bool IsClosed(ServicePass pass, Slot slot) =>
        pass.Update.IsConfined || pass.Update.HasFailedIn(slot.Key) || EligibleNodes.Exclude(pass, slot.Key);

    /// <summary>The delay after a rejection grows to minutes, which a revision that never worked is not worth.</summary>
    private static bool WouldStayEmpty(ServicePass pass, Slot slot, SwarmTask last) =>
        !pass.MayRestart(slot, last) || (last.Status.State == TaskState.Rejected && !pass.IsStable(last));

    private static bool AllowsEarlier(ServicePass pass, SlotState state, SwarmTask next)
    {
        if (state.Condition == SlotCondition.Outdated || !pass.HasSpecOf(next, state.Slot.Holder))
        {
            return false;
        }

        return next.Status.State >= TaskState.Assigned || Of(pass, state.Slot) is not null;
    }

    private static bool AllowsCurrent(ServicePass pass, SlotState state, SwarmTask next)
    {
        if (Of(pass, state.Slot) is not { } model || pass.HasSpecOf(next, model))
        {
            return true;
        }

        if (pass.Update.IsHalted)
        {
            return false;
        }

        return state.Condition is SlotCondition.Outdated or SlotCondition.Ended || next.IsFallback || !pass.Update.IsOnTrial;
    }
}
