using System.Collections.Immutable;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes that satisfy all placement constraints.</summary>
internal sealed class ConstraintFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Constraint;

    // Constraints that cannot be parsed (null) apply too: no node satisfies them.
    public bool AppliesTo(TaskNeeds needs) => needs.Constraints is not { IsEmpty: true };

    public bool Accepts(TaskNeeds needs, NodeInfo node) => needs.Constraints is { } all && AllSatisfied(all, node.Node);

    public string Explain(int nodes) =>
        nodes == 1 ? "scheduling constraints not satisfied on 1 node" : $"scheduling constraints not satisfied on {nodes} nodes";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node)
    {
        if (needs.Constraints is not { } all)
        {
            yield return new Lack("the task's constraints are invalid", []);
            yield break;
        }

        // --constraint-rm needs the text as the spec has it.
        foreach (var (constraint, text) in all.Zip(needs.Task.Spec.Placement.Constraints).Distinct())
        {
            if (constraint.IsSatisfiedBy(node.Node))
            {
                continue;
            }

            var actual = constraint.ValueOn(node.Node);
            List<Remedy> remedies = WaysToLift(text, needs.Task, node.Node);

            // Other services may rely on a label that the node has, and another constraint may contradict this one.
            var isOnlyOneForKey = all.Count(other => other.Key == constraint.Key) == 1;
            if (constraint is { Equal: true, NodeLabel: { Length: > 0 } label } && actual == "" && isOnlyOneForKey)
            {
                remedies.Add(Remedy.UpdateNode(RemedyKind.Label, "--label-add", $"{label}={constraint.Value}"));
            }

            var instead = actual switch
            {
                null => "unknown key",
                "" => "has no value",
                _ => $"has {actual}",
            };
            yield return new Lack($"{text} is not met ({instead})", remedies);
        }
    }

    private static List<Remedy> WaysToLift(string constraint, SwarmTask task, Node node)
    {
        // The next deployment would bring that constraint back, and only a deployment moves the whole project.
        if (task.ServiceLabels.GetValueOrDefault(ProjectLabels.Node) is { } kept && constraint == $"node.hostname=={kept}")
        {
            var deploy = Remedy.CommandOf("stack", "deploy", "--node", node.Description.Hostname);
            return [new Remedy(RemedyKind.RemoveConstraint, $"move the project with {deploy}")];
        }

        var mayLoseData = task.Spec.Container.Mounts.Any(mount => StaysBehind(MountClass.Of(task, mount)));
        return mayLoseData ? [] : [Remedy.UpdateService(RemedyKind.RemoveConstraint, task, "--constraint-rm", constraint)];
    }

    /// <summary>The cluster moves only the plain volumes that one slot has to itself.</summary>
    private static bool StaysBehind(MountClass mount) =>
        mount is { HoldsData: true, IsShared: false }
        && mount is { Place: MountPlace.Path or MountPlace.Device } or { Place: MountPlace.Volume, IsOwned: false };

    private static bool AllSatisfied(ImmutableArray<Constraint> constraints, Node node)
    {
        foreach (var constraint in constraints)
        {
            if (!constraint.IsSatisfiedBy(node))
            {
                return false;
            }
        }

        return true;
    }
}
