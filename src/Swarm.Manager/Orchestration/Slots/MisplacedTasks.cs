using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>
/// Finds the tasks of a service that must leave their nodes because the nodes have changed. Tasks on paused nodes stay;
/// those on drained nodes leave anyway.
/// </summary>
internal sealed class MisplacedTasks(StoreView view, Service service, OvercommittedNodes overcommitted)
{
    private const string Resources = StopReasons.Unsuitable + ": it has fewer resources than its tasks reserve";

    private readonly SpecDrift _drift = new(view, service);

    /// <summary>Returns why the task must leave its node, or <c>null</c> if it may stay.</summary>
    internal string? ReasonOf(SwarmTask task)
    {
        if (task.Status.State < TaskState.Assigned || view.Nodes.Find(task.NodeId) is not { } node || !NodeHealth.TakesTasks(node))
        {
            return null;
        }

        // If only the constraints of the current spec are violated, the service was updated. The update then moves the
        // task at its own pace.
        if (!_drift.Meets(node, task.Spec) && !_drift.Meets(node, service.Spec.Task))
        {
            return StopReasons.Unsuitable;
        }

        return overcommitted.IsSurplus(task) ? Resources : null;
    }
}
