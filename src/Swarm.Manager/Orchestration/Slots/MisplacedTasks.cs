using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Slots;

/// <summary>
/// Finds the tasks of a service that must leave their nodes because the nodes have changed. Tasks on paused nodes stay;
/// those on drained nodes leave anyway.
/// </summary>
internal sealed class MisplacedTasks(StoreView view, Service service, OvercommittedNodes overcommitted)
{
    private const string Resources = StopReasons.Unsuitable + ": it has fewer resources than its tasks reserve";

    private readonly Dictionary<long, ImmutableArray<Constraint>> _byVersion = [];

    /// <summary>Returns why the task must leave its node, or <c>null</c> if it may stay.</summary>
    internal string? ReasonOf(SwarmTask task)
    {
        if (task.Status.State < TaskState.Assigned || view.Nodes.Find(task.NodeId) is not { } node || !NodeHealth.TakesTasks(node))
        {
            return null;
        }

        // If only the constraints of the current spec are violated, the service was updated. The update then moves the
        // task at its own pace.
        if (!Meets(node, task.SpecVersion, task.Spec) && !Meets(node, service.SpecVersion, service.Spec.Task) && !WasKept(node, task))
        {
            return StopReasons.Unsuitable;
        }

        return overcommitted.IsSurplus(task) ? Resources : null;
    }

    /// <summary>A task is not replaced for constraints that it meets, so those before the last update may be newer than its own.</summary>
    private bool WasKept(Node node, SwarmTask task) =>
        service is { PreviousSpec: { } previous, Job: null }
        && !task.Spec.Placement.Constraints.SequenceEqual(service.Spec.Task.Placement.Constraints)
        && Meets(node, SpecDrift.VersionOfPrevious(service), previous.Task);

    private bool Meets(Node node, long version, TaskSpec spec)
    {
        if (spec.Placement.Constraints.IsDefaultOrEmpty)
        {
            return true;
        }

        if (!_byVersion.TryGetValue(version, out var constraints))
        {
            _byVersion[version] = constraints = Constraint.Parse(spec.Placement.Constraints, out _) ?? [];
        }

        return constraints.All(one => one.IsSatisfiedBy(node));
    }
}
