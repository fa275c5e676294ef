using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Finds stop-first successors that wait in a circle for the host ports of each other's predecessors on one node.</summary>
internal static class PortSwap
{
    /// <summary>Returns the tasks that hold a port of the successor, and cannot be replaced before its predecessor is.</summary>
    internal static List<SwarmTask> PartnersOf(StoreView view, SwarmTask successor, SwarmTask predecessor)
    {
        if (successor.Status.HostPorts.IsDefaultOrEmpty)
        {
            return [];
        }

        return [.. HoldersFor(successor).Where(holder => holder.Id != predecessor.Id && LeadsBack(holder, seen: []))];

        IEnumerable<SwarmTask> HoldersFor(SwarmTask next) =>
            view.TasksOnNode(predecessor.NodeId)
                .Where(task => task.Status.State is >= TaskState.Assigned and <= TaskState.Running)
                .Where(task => next.Status.SharesHostPortWith(task.Status));

        bool LeadsBack(SwarmTask holder, HashSet<string> seen) =>
            holder.Id == predecessor.Id
            || (seen.Add(holder.Id) && SuccessorsOf(view, holder).SelectMany(HoldersFor).Any(other => LeadsBack(other, seen)));
    }

    private static IEnumerable<SwarmTask> SuccessorsOf(StoreView view, SwarmTask holder) =>
        view.TasksOfService(holder.ServiceId)
            .Where(task => task.PredecessorId == holder.Id && task is { DesiredState: TaskState.Ready, Status.State: <= TaskState.Ready })
            .Where(task => task.NodeId.Length == 0 || task.NodeId == holder.NodeId);
}
