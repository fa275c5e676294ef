using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Slots;

internal static class EligibleNodes
{
    /// <summary>Returns a predicate for the nodes on which tasks with this spec should run.</summary>
    internal static Func<Node, bool> Of(TaskSpec spec)
    {
        var constraints = Constraint.Parse(spec.Placement.Constraints, out _) ?? [];
        return node =>
            !NodeHealth.IsDrained(node) && constraints.All(one => one.IsSatisfiedBy(node)) && PlatformFilter.Accepts(spec.Placement, node);
    }

    /// <summary>Returns whether the slot is that of a node on which the current spec should not run.</summary>
    internal static bool Exclude(ServiceFacts facts, SlotKey slot) =>
        facts.View.Nodes.Find(slot.NodeId) is { } node && !Of(facts.Service.Spec.Task)(node);
}
