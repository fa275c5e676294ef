using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>The nodes on which tasks with the same needs could run, if all nodes were available and empty.</summary>
internal sealed class PossibleNodes
{
    /// <summary>The search ends here, because more nodes than this make no difference to the order of tasks.</summary>
    internal const int Many = 9;

    private readonly List<string> _ids;

    internal PossibleNodes(SwarmTask sample, IEnumerable<NodeInfo> nodes)
    {
        var placement = FilterPipeline.OfPlacement(sample);
        var others = new FilterPipeline(new(sample), filter => filter is not ReadyFilter);
        _ids = [.. nodes.Where(node => placement.Accepts(node) && others.Accepts(new(node.Node))).Take(Many).Select(node => node.Id)];
    }

    internal int Count => _ids.Count;

    /// <summary>Returns the id of the task's only node, or <c>null</c> if it has a choice.</summary>
    internal string? OnlyOneOf(StoreView view, SwarmTask task)
    {
        if (task.NodeId.Length > 0)
        {
            return task.NodeId;
        }

        return OfData(view, task) ?? (_ids is [var only] ? only : null);
    }

    /// <summary>Returns the id of the node to which the task's data ties it, if there is one.</summary>
    internal static string? OfData(StoreView view, SwarmTask task) => NodeOfVolumes(new(view), task) ?? BindHome.Of(view, task)?.Node.Id;

    /// <summary>Returns whether only the reservations and ports of other tasks keep the task off the node.</summary>
    internal static bool LacksRoom(SwarmTask task, NodeInfo node) =>
        !FilterPipeline.OfRoom(task).Accepts(node) && new FilterPipeline(new(task)).Accepts(new(node.Node));

    private static string? NodeOfVolumes(VolumeMap map, SwarmTask task)
    {
        foreach (var volume in map.Of(task))
        {
            if (volume.NodeId.Length > 0 && !(NodeHealth.IsLost(map.View.Nodes.Find(volume.NodeId)) && map.FailsOver(volume)))
            {
                return volume.NodeId;
            }
        }

        return null;
    }
}
