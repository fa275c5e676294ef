using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>The active tasks of a service that have successors. For the spread they count as gone, in either order of update.</summary>
internal sealed class Predecessors
{
    private readonly Dictionary<string, int> _byNode;

    /// <param name="sample">A waiting task of the service.</param>
    internal Predecessors(StoreView view, SwarmTask sample)
    {
        var tasks = sample.NodeId.Length > 0 ? view.TasksOnNode(sample.NodeId) : view.TasksOfService(sample.ServiceId);
        _byNode = tasks
            .Where(task => task.ServiceId == sample.ServiceId)
            .Select(task => Of(view, task))
            .OfType<SwarmTask>()
            .Where(predecessor => predecessor.DesiredState <= TaskState.Running)
            .DistinctBy(predecessor => predecessor.Id)
            .CountBy(predecessor => predecessor.NodeId)
            .ToDictionary();
    }

    /// <summary>Returns the task that this one is about to replace.</summary>
    internal static SwarmTask? Of(StoreView view, SwarmTask task)
    {
        if (task is not { DesiredState: TaskState.Running, PredecessorId.Length: > 0 })
        {
            return NodeHealth.AwaitedPredecessorOf(view, task);
        }

        var predecessor = view.Tasks.Find(task.PredecessorId);
        return predecessor is { Status.State: >= TaskState.Assigned and <= TaskState.Running } ? predecessor : null;
    }

    internal int On(NodeInfo node) => _byNode.GetValueOrDefault(node.Id);
}
