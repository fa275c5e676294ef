using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>Counts the tasks that serve, before an update, a drain, a rebalance or a move stops one.</summary>
internal static class ServingTasks
{
    /// <summary>Returns whether the task runs and is healthy, on a node that is known to be alive.</summary>
    internal static bool Serves(StoreView view, SwarmTask task) =>
        task.Status.IsUp && view.Nodes.Find(task.NodeId) is { Status.State: NodeState.Ready } node && !NodeHealth.HasLost(node, task);

    /// <summary>Returns whether the task serves, and no other could stand in. One that has failed runs only now and then.</summary>
    /// <param name="isLeaving">Says which of the other tasks that serve are about to stop too.</param>
    internal static bool IsLast(StoreView view, Service service, SwarmTask task, Func<SwarmTask, bool> isLeaving)
    {
        var others = OthersOf(view, task, isLeaving);
        return Serves(view, task)
            && (HasFailed(view, service, task) ? !others.Any() : others.All(other => HasFailed(view, service, other)));
    }

    /// <summary>Returns the other tasks of a task's service that serve, and are to stay.</summary>
    internal static IEnumerable<SwarmTask> OthersOf(StoreView view, SwarmTask task, Func<SwarmTask, bool> isLeaving) =>
        view.TasksOfService(task.ServiceId)
            .Where(other => other.Id != task.Id && other.DesiredState == TaskState.Running)
            .Where(other => Serves(view, other) && !isLeaving(other));

    /// <summary>Returns whether the service has too few slots with a node to stop a group of them and keep serving.</summary>
    internal static bool StopTogether(StoreView view, Service service)
    {
        var parallelism = new UpdateTerms(service).Config.Parallelism;
        var slots = Slot.Of(view, service).Values.Count(slot => HasPlace(view, service, slot));
        return parallelism == 0 || (ulong)slots <= parallelism;
    }

    private static bool HasPlace(StoreView view, Service service, Slot slot) =>
        (slot.Holder, view.Nodes.Find(slot.Key.NodeId)) switch
        {
            (null, null) => !service.Spec.Mode.IsPerNode(),
            (null, { } home) => !NodeHealth.IsLost(home) && EligibleNodes.Of(service.Spec.Task)(home),
            _ => slot.Live.Any(task => HasPlace(view, task)),
        };

    private static bool HasPlace(StoreView view, SwarmTask task) =>
        task.Status.State < TaskState.Assigned
            ? task.Status.Obstacle == TaskObstacle.None
            : !NodeHealth.IsLost(view.Nodes.Find(task.NodeId));

    /// <summary>A running update gives its revision a new chance, which its trial and each failed slot can pass.</summary>
    private static bool HasFailed(StoreView view, Service service, SwarmTask task)
    {
        var (terms, isRecorded) = (new UpdateTerms(service), service.History.StateOf(task.Revision) == RevisionState.Failed);
        return (terms.IsActive, service.Update?.To == task.Revision) switch
        {
            (true, true) when terms.HasFailedIn(SlotKey.Of(task, service.Spec.Mode)) => view.Now - task.Meta.UpdatedAt < terms.FailureTime,
            (true, true) => isRecorded && terms.IsOnTrial,
            _ => isRecorded,
        };
    }
}
