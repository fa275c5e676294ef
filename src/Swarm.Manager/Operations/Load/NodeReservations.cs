using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Load;

/// <summary>Tells users how much of a node is reserved, as the scheduler counts it.</summary>
public static class NodeReservations
{
    /// <summary>Reads all tasks of the node.</summary>
    public static (long NanoCpus, long MemoryBytes) Of(StoreView view, Node node)
    {
        var info = NodeInfo.Of(view, node);

        // A task that waits for its predecessor to stop will use that one's room.
        var successors = info.Tasks.Where(task => NodeHealth.AwaitedPredecessorOf(view, task)?.NodeId == node.Id).ToList();
        successors.ForEach(task => info.Remove(task.Id));
        return (info.ReservedNanoCpus, info.ReservedMemory);
    }
}
