using Swarm.Model;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>Computes the resources reserved on nodes.</summary>
internal static class Reservations
{
    /// <summary>
    /// Returns the unreserved memory of a node in bytes; negative if more is reserved than available. A successor and its
    /// predecessor share their memory unless both may run.
    /// </summary>
    internal static long FreeMemory(StoreView view, Node node) =>
        node.Description.Resources.MemoryBytes
        - view.TasksOnNode(node.Id)
            .Where(task => task.Status.State is >= TaskState.Assigned and <= TaskState.Running)
            .Where(task => !SharesMemory(view, task))
            .Sum(MemoryOf);

    /// <summary>Returns whether a node has the memory for tasks that really run. Those that the managers forgot do not count.</summary>
    internal static bool Fit(StoreView view, string nodeId, IEnumerable<SwarmTask> running) =>
        running.Where(task => view.Tasks.Find(task.Id) is not null).Sum(MemoryOf)
        <= view.Nodes.Find(nodeId)!.Description.Resources.MemoryBytes;

    private static long MemoryOf(SwarmTask task) => task.Spec.Reservations?.MemoryBytes ?? 0;

    private static bool SharesMemory(StoreView view, SwarmTask task) =>
        task is { DesiredState: not TaskState.Running, Status.State: <= TaskState.Ready }
        && view.Tasks.Find(task.PredecessorId) is { Status.State: <= TaskState.Running } predecessor
        && predecessor.NodeId == task.NodeId;
}
