using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes.Moves;

/// <summary>Says which data a node would take with it if it left the cluster.</summary>
internal static class Departures
{
    /// <summary>A node that is removed by force may be in wrong hands, and must not be able to delay that for long.</summary>
    private static readonly TimeSpan RemovalPatience = TimeSpan.FromMinutes(1);

    internal static ImmutableArray<UsedVolume> UsedVolumes(VolumeMap map, DateTimeOffset now)
    {
        var plan = new MovePlan(map, now);
        return
        [
            .. from volume in map.View.Volumes
            where volume.HasData()
            from user in map.UsersOf(volume).Where(user => !map.View.Services.Find(user.ServiceId)!.PendingDelete).Take(1)
            select new UsedVolume
            {
                Name = volume.Name,
                Service = user.ServiceName,
                NodeId = volume.NodeId,
                CopyId = volume.Identity?.CopyId ?? "",
                IsLeaving = IsLeaving(map, plan, volume),
            },
        ];
    }

    /// <summary>Waits for the moves away from a node that is about to be removed.</summary>
    internal static async Task WaitAsync(IObjectStore store, string nodeId, TimeProvider time, CancellationToken cancellation)
    {
        using var watch = store.Watch();
        if (!IsFree(watch.Start))
        {
            await watch.WaitForAsync(commit => IsFree(commit.View), RemovalPatience, time, cancellation);
        }

        bool IsFree(StoreView view) =>
            UsedVolumes(new VolumeMap(view), time.GetUtcNow()).All(volume => volume.NodeId != nodeId || !volume.IsLeaving);
    }

    internal static IEnumerable<string> Warnings(StoreView view, Node node) =>
        from volume in view.Volumes
        where volume.HasData() && volume.NodeId == node.Id
        let user = new VolumeMap(view).UsersOf(volume).FirstOrDefault()
        let waiting = user is null ? "" : $", and service {user.ServiceName} waits for it"
        select $"node {node.Description.Hostname} has the data of volume {volume.Name}{waiting}: keep its disk. "
            + "The cluster finds the data if the machine joins again";

    /// <summary>A move that waits for its turn counts too.</summary>
    private static bool IsLeaving(VolumeMap map, MovePlan plan, ServiceVolume volume)
    {
        if (volume.Failure is not null || VolumeTexts.TroubleOf(map, volume) is not null)
        {
            return false;
        }

        return volume.Move is not null
            || (
                map.View.Nodes.Find(volume.NodeId)!.Spec.Availability == NodeAvailability.Drain
                && plan.TargetOf(VolumeGroup.Of(map, volume)) is not null
            );
    }
}
