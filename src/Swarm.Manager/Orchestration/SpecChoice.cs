using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Restart;
using Swarm.Manager.Scheduling;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Chooses the spec of a new task, so that crashes, drains and lost nodes do not spread a spec that has not been seen to run. The
/// result is a model: the task whose spec is copied, or <c>null</c> for the service's current spec.
/// </summary>
internal static class SpecChoice
{
    internal static SwarmTask? ForNewSlot(ServicePass pass)
    {
        if (pass.Service.UpdateStatus is not { State: UpdateState.Paused, IsRebalance: false })
        {
            return null;
        }

        var earlier = pass.Slots.Values.SelectMany(slot => slot.Live).Where(pass.HasDrifted);
        return earlier.MaxBy(task => (pass.Serves(task), task.SpecVersion)) ?? OfPreviousSpec(pass.Service);
    }

    internal static SwarmTask? ForReplacement(ServicePass pass, SlotKey slot, SwarmTask holder)
    {
        if (!pass.HasDrifted(holder))
        {
            return null;
        }

        if (IsSpared(pass, slot))
        {
            return holder;
        }

        if (IsFailing(pass, slot, holder))
        {
            return null;
        }

        // The target of a volume's move was chosen for the current spec.
        return !pass.Update.IsPaused && (pass.IsSpecProven || MoveGate.Stops(pass, holder)) ? null : holder;
    }

    internal static SwarmTask? ForSuccessor(ServicePass pass, SlotState state)
    {
        if (state.Condition == SlotCondition.Outdated || ForReplacement(pass, state.Slot.Key, state.Slot.Holder!) is not { } model)
        {
            return null;
        }

        // The update may be meant to free the task from a node that is gone.
        return IsClosedToUpdate(pass, state) || HasNodeFor(pass, model) ? model : null;
    }

    /// <summary>Returns whether a successor's spec is still wanted. One that has a node may keep the spec of its predecessor.</summary>
    internal static bool Suits(ServicePass pass, SlotState state, SwarmTask successor) =>
        (
            state.Condition != SlotCondition.Outdated
            && successor.Status.State >= TaskState.Assigned
            && pass.HasSpecOf(successor, state.Slot.Holder)
        ) || pass.HasSpecOf(successor, ForSuccessor(pass, state));

    /// <summary>Returns whether the current spec is not to spread to a slot, even if the slot's own one keeps failing.</summary>
    internal static bool IsSpared(ServicePass pass, SlotKey slot) =>
        pass.Update.State == UpdateState.Paused || pass.Update.HasFailedIn(slot) || GlobalSlots.IsExcluded(pass, slot);

    private static SwarmTask? OfPreviousSpec(Service service) =>
        service.PreviousSpec is { } previous
            ? new SwarmTask
            {
                Spec = Slots.TaskFactory.SpecOf(service with { Spec = previous }),
                SpecVersion = SpecDrift.VersionOfPrevious(service),
                ServiceLabels = previous.Annotations.Labels,
                Status = new() { HostPorts = HostPorts.Of(previous) },
            }
            : null;

    private static bool IsClosedToUpdate(ServicePass pass, SlotState state) =>
        pass.Update.IsPaused || pass.Update.HasFailedIn(state.Slot.Key);

    /// <summary>A spec that does not run, or may not run again, is not worth keeping.</summary>
    private static bool IsFailing(ServicePass pass, SlotKey slot, SwarmTask holder) =>
        NodeHealth.EndedWithin(holder, UpdateTerms.TrialTime)
        || (NodeHealth.EndedByItself(holder) && !RestartRules.Allows(pass.PolicyOf(holder), holder, pass.Slots[slot].Tasks));

    private static bool HasNodeFor(ServicePass pass, SwarmTask task)
    {
        var filters = new FilterPipeline(TaskNeeds.Of(pass.View, task));
        return pass.View.Nodes.Any(node => filters.Accepts(NodeInfo.Of(node, pass.View.TasksOnNode(node.Id))));
    }
}
