using Swarm.Manager.Loops;
using Swarm.Manager.Restart;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Slots;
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
        var isEligible = NodesOf(pass);
        var kept = new HashSet<SlotKey>();
        foreach (var node in pass.View.Nodes)
        {
            var key = new SlotKey(0, node.Id);
            pass.Slots.TryGetValue(key, out var slot);
            if (!isEligible(node) && !StaysOnPaused(pass, node, slot))
            {
                continue;
            }

            kept.Add(key);
            if (slot is { Live.Count: > 0 } || (slot is not null && IsExhausted(pass, slot)))
            {
                pass.Kept.Add(slot);
            }
            else if (MayStart(pass, node))
            {
                pass.Start(key, TaskState.Running);
            }
        }

        foreach (var (key, slot) in pass.Slots)
        {
            if (!kept.Contains(key))
            {
                foreach (var task in slot.Live)
                {
                    pass.Stop(task);
                }
            }
        }
    }

    /// <summary>Returns a predicate for the nodes that the service should run on.</summary>
    internal static Func<Node, bool> NodesOf(ServicePass pass)
    {
        var placement = pass.Service.Spec.Task.Placement;
        var constraints = Constraint.Parse(placement.Constraints, out _) ?? [];
        return node =>
            !NodeHealth.IsDrained(node) && constraints.All(one => one.IsSatisfiedBy(node)) && PlatformFilter.Accepts(placement, node);
    }

    /// <summary>
    /// Returns whether a paused node keeps its task. It does even if its labels have changed, until the service itself
    /// changes.
    /// </summary>
    private static bool StaysOnPaused(ServicePass pass, Node node, Slot? slot) =>
        node.Spec.Availability == NodeAvailability.Pause && slot is { Live.Count: > 0 } && !slot.Live.Any(pass.HasDrifted);

    internal static bool MayStart(ServicePass pass, Node node) => NodeHealth.TakesTasks(node) && IsFree(pass, node.Id);

    private static bool IsExhausted(ServicePass pass, Slot slot) =>
        NodeHealth.EndedByItself(slot.Newest)
        && !pass.HasDrifted(slot.Newest)
        && !RestartRules.Allows(pass.Service.Spec.Task.Restart, slot.Newest, slot.Tasks);

    private static bool IsFree(ServicePass pass, string nodeId) =>
        pass.View.TasksOnNode(nodeId).All(task => task.ServiceId != pass.Service.Id || pass.IsStopped(task));
}
