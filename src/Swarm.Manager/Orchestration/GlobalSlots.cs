using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Runs one task on every node that matches the service's constraints and platforms. An unresponsive node keeps its
/// task, since both may come back.
/// </summary>
internal static class GlobalSlots
{
    internal static void Apply(ServicePass pass)
    {
        var isEligible = EligibleNodes.Of(pass.Service.Spec.Task);
        foreach (var slot in pass.Slots.Values.Where(slot => slot.Holder is not null || SlotRules.IsExhausted(pass, slot)))
        {
            if (pass.View.Nodes.Find(slot.Key.NodeId) is { } node && (isEligible(node) || Stays(pass, node, slot)))
            {
                pass.Kept.Add(slot);
            }
            else
            {
                Vacate(pass, slot);
            }
        }

        var model = SlotRevision.OfNew(pass);
        var taken = pass.Kept.Select(slot => slot.Key.NodeId).ToHashSet();
        var hasEarlier = model is null ? _ => false : EligibleNodes.Of(model.Spec);

        // A node that only the current revision accepts gets that one, as far as the update may still take slots.
        var room = model is null ? long.MaxValue : Canary.RoomOf(pass);
        foreach (var node in pass.View.Nodes.Where(node => !taken.Contains(node.Id) && (hasEarlier(node) || isEligible(node))))
        {
            if (MayStart(pass, node) && (hasEarlier(node) || room-- > 0))
            {
                pass.Add(new SlotKey(0, node.Id), hasEarlier(node) ? model : null);
            }
        }
    }

    internal static bool MayStart(ServicePass pass, Node node) =>
        NodeHealth.TakesTasks(node)
        && pass.View.TasksOnNode(node.Id).All(task => task.ServiceId != pass.Service.Id || pass.IsStopped(task));

    /// <summary>Stops the tasks of a node that is no longer eligible. No other node could take them.</summary>
    internal static void Vacate(ServicePass pass, Slot slot) =>
        pass.Stop(slot.Live, StopReasons.Of(pass.View.Nodes.Find(slot.Key.NodeId)) ?? StopReasons.Unsuitable);

    /// <summary>
    /// A task whose node only the new spec excludes is left to the update. A paused node keeps its task even if its labels have changed.
    /// </summary>
    private static bool Stays(ServicePass pass, Node node, Slot slot) =>
        slot.LastHolder is { } holder
        && (
            pass.HasDrifted(holder)
                ? !NodeHealth.IsDrained(node) && pass.MisplacementOf(holder) is null
                : node.Spec.Availability == NodeAvailability.Pause
        );
}
