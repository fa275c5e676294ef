using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Finds the claims of tasks that lack a record, or whose record names a node that no longer has their data.</summary>
internal static class UnlocatedClaims
{
    /// <summary>Returns at most one claim for each name. Tasks that have a node come first, since they show where the data is.</summary>
    internal static IEnumerable<(SwarmTask Task, string Name)> Of(VolumeMap map) =>
        OnePerService(map)
            .Where(claim => NeedsLocating(map, claim.Task, claim.Name))
            .OrderByDescending(claim => HasNode(claim.Task))
            .DistinctBy(claim => claim.Name);

    /// <summary>Returns the claims of each service, with the task that stands for all of its tasks that make the claim.</summary>
    private static IEnumerable<(SwarmTask Task, string Name)> OnePerService(VolumeMap map)
    {
        var claimants =
            from task in map.View.Tasks.In(VolumeMap.Mounters)
            where VolumeMap.IsActive(task) && !IsScaledToZero(map, task)
            from claim in map.ClaimsOf(task)
            group task by (task.ServiceId, claim.Name);

        foreach (var rivals in claimants)
        {
            // A service that is being scaled down to one replica does not know yet which one remains.
            var isOnSeveralNodes = rivals.Where(HasNode).DistinctBy(task => task.NodeId).Count() > 1;
            if (!isOnSeveralNodes)
            {
                yield return (rivals.FirstOrDefault(HasNode) ?? rivals.First(), rivals.Key.Name);
            }
        }
    }

    /// <summary>The last tasks of such a service may have shared their volumes, so none of them shows where its data is.</summary>
    private static bool IsScaledToZero(VolumeMap map, SwarmTask task) =>
        map.View.Services.Find(task.ServiceId)?.Spec is { Mode: ServiceMode.Replicated, Replicas: 0 };

    private static bool NeedsLocating(VolumeMap map, SwarmTask task, string name)
    {
        if (map.Find(task, name) is { } volume)
        {
            return HasStrayed(task, volume) && KeepsItsCopy(map, task, volume);
        }

        // The search needs a node on which the task could use the data.
        return HasNode(task) || map.View.Nodes.Any(node => VolumeMap.Suits(task, node));
    }

    /// <summary>Returns whether the task was placed while the volume did not bind it, on another node than the recorded one.</summary>
    private static bool HasStrayed(SwarmTask task, ServiceVolume volume)
    {
        var isElsewhere = HasNode(task) && task.NodeId != volume.NodeId;
        var bindsNoTask = volume.IsUnbound;
        var wasPlacedWithVolume = task.ExclusiveVolumes.Contains(volume.Name);
        return isElsewhere && !bindsNoTask && !wasPlacedWithVolume;
    }

    /// <summary>A task that has strayed keeps the data that it has written since, if that data is there to stay.</summary>
    private static bool KeepsItsCopy(VolumeMap map, SwarmTask task, ServiceVolume volume)
    {
        // The scheduler may have placed it away from such a volume on purpose, and it has written nothing yet.
        var hasStarted = task.Status.Container is not null;
        if (!hasStarted && volume.MayBeLeft())
        {
            return false;
        }

        var isCopyBeingReplaced = map.SwitchingOn(task.NodeId, task) is not null;
        var isNodeLost = NodeHealth.IsLost(map.View.Nodes.Find(task.NodeId));
        return !isCopyBeingReplaced && !isNodeLost;
    }

    private static bool HasNode(SwarmTask task) => task.NodeId.Length > 0;
}
