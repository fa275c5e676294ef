using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Slots;

/// <summary>
/// Finds tasks that no longer match their service's spec. Only changes that concern the task itself count, so scaling
/// does not.
/// </summary>
internal sealed class SpecDrift(StoreView? view, Service service)
{
    private readonly Dictionary<long, Difference> _byVersion = new() { [service.SpecVersion] = Difference.None };
    private ImmutableArray<Constraint>? _constraints;

    private enum Difference
    {
        None,
        Constraints,
        Other,
    }

    /// <summary>The version of the previous spec is not stored, so it gets a negative one that no other spec has.</summary>
    internal static long VersionOfPrevious(Service service) => -1 - service.SpecVersion;

    /// <summary>
    /// Returns whether the task no longer matches the current spec. For jobs, only the iteration counts, not the spec.
    /// </summary>
    internal bool HasDrifted(SwarmTask task)
    {
        if (service.Spec.Mode.IsJob())
        {
            return task.JobIteration != service.Job?.Iteration;
        }

        var difference = DifferenceOf(task);
        return difference == Difference.Other
            || (difference == Difference.Constraints && !MeetsConstraints(task))
            || (
                task.SpecVersion != service.SpecVersion
                && task.Status.State >= TaskState.Pending
                && (
                    !HostPorts.Satisfy(task.Status.HostPorts, HostPorts.Of(service.Spec))
                    || !NetworkNeeds.SatisfiesIngress(task, service.Spec)
                )
            );
    }

    /// <summary>Returns whether a task that has not started yet would be created differently now.</summary>
    internal bool IsOutdated(SwarmTask waiting) => DifferenceOf(waiting) != Difference.None;

    private Difference DifferenceOf(SwarmTask task)
    {
        if (!_byVersion.TryGetValue(task.SpecVersion, out var difference))
        {
            // All tasks of a version were created from the same spec.
            _byVersion[task.SpecVersion] = difference = DifferenceOf(
                ComparableSpec.Of(task.Spec),
                ComparableSpec.Of(TaskFactory.SpecOf(service))
            );
        }

        return difference;
    }

    private static Difference DifferenceOf(TaskSpec old, TaskSpec now) =>
        Codec.AreEqual(old, now) ? Difference.None
        : Codec.AreEqual(old with { Placement = old.Placement with { Constraints = now.Placement.Constraints } }, now)
            ? Difference.Constraints
        : Difference.Other;

    /// <summary>
    /// Returns whether the task's node meets the new constraints. As in Docker, the task is then not restarted.
    /// </summary>
    private bool MeetsConstraints(SwarmTask task)
    {
        _constraints ??= Constraint.Parse(service.Spec.Task.Placement.Constraints, out _) ?? [];
        return task.Status.State >= TaskState.Assigned
            && view?.Nodes.Find(task.NodeId) is { } node
            && _constraints.Value.All(one => one.IsSatisfiedBy(node));
    }
}
