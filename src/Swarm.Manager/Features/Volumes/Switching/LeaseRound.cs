using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Switching;

/// <summary>
/// Decides the leases for one heartbeat of a node. The store must never promise a stop that the node does not enforce. So a lease is
/// recorded after the node has confirmed it, and the record changes before the node gets a longer lease, or none.
/// </summary>
/// <param name="Records">Must be committed before the node gets its <paramref name="Grants"/>.</param>
internal sealed record LeaseRound(List<ServiceVolume> Records, ImmutableArray<TaskLease> Grants)
{
    private static readonly TableIndex<ServiceVolume> ByNode = new(NodesOf);

    /// <summary>Returns whether a heartbeat has anything to do with leases, which most do not.</summary>
    internal static bool IsDue(StoreView view, string nodeId, ImmutableArray<TaskLease> held) =>
        !held.IsEmpty
        || view.Volumes.In(ByNode)[nodeId].Any(volume => volume.Lease is not null || WantedOn(view, nodeId, volume) is not null);

    /// <param name="held">What the node has reported.</param>
    internal static LeaseRound Of(StoreView view, string nodeId, ImmutableArray<TaskLease> held)
    {
        var map = new VolumeMap(view);
        List<ServiceVolume> records = [];
        SortedDictionary<string, TimeSpan?> grants = new(StringComparer.Ordinal);
        foreach (var volume in view.Volumes.In(ByNode)[nodeId])
        {
            var wanted = WantedOn(view, nodeId, volume);
            List<string> taskIds = wanted is null ? [] : [.. map.MountersOf(volume.Name, nodeId).Select(task => task.Id)];
            taskIds.ForEach(id => grants[id] = new[] { grants.GetValueOrDefault(id), wanted!.Lease }.Min());

            var confirmed = taskIds.FindAll(id => held.Any(lease => lease.TaskId == id && lease.Length <= wanted!.Lease));
            var next = volume with { Lease = RecordOf(view, nodeId, volume, wanted, confirmed) };
            if (!Codec.AreEqual(next, volume))
            {
                records.Add(next);
            }
        }

        foreach (var lease in held)
        {
            grants[lease.TaskId] = IsDeposed(map, nodeId, lease.TaskId) ? TimeSpan.Zero : grants.GetValueOrDefault(lease.TaskId);
        }

        return new LeaseRound(records, [.. grants.Select(grant => new TaskLease { TaskId = grant.Key, Length = grant.Value })]);
    }

    /// <summary>A leader of 1.4 would renew no lease, and so kill the tasks. This gate is deleted in 1.6.</summary>
    internal static string? ObstacleIn(StoreView view) => ClusterLevel.Of(view.Nodes).ObstacleTo(Release.V1_5);

    private static string[] NodesOf(ServiceVolume volume) =>
        volume is { Standby: null, Lease: null } ? [] : [.. new[] { volume.NodeId, volume.Lease?.NodeId ?? volume.NodeId }.Distinct()];

    /// <summary>Without a whole standby, nothing could replace a task that its lease has killed.</summary>
    private static SwitchSettings? WantedOn(StoreView view, string nodeId, ServiceVolume volume)
    {
        var map = new VolumeMap(view);
        var maySwitch = volume.NodeId == nodeId && volume.Standby?.TakenAt is not null;
        return maySwitch && SwitchSettings.Of(map, VolumeGroup.Of(map, volume)) is { } settings && ObstacleIn(view) is null
            ? settings
            : null;
    }

    private static VolumeLease? RecordOf(
        StoreView view,
        string nodeId,
        ServiceVolume volume,
        SwitchSettings? wanted,
        List<string> confirmed
    )
    {
        if (wanted is null)
        {
            return volume.Lease?.NodeId == nodeId ? null : volume.Lease;
        }

        // The record outlives its tasks, so that a node which has shut down is also replaced.
        if (confirmed.Count == 0)
        {
            return view.LeaseOf(volume) is { } known && known.Silence == wanted.Silence ? known with { ExpiredAt = null } : null;
        }

        return new VolumeLease
        {
            NodeId = nodeId,
            Silence = wanted.Silence,
            TaskIds = [.. confirmed.Order(StringComparer.Ordinal)],
            Recoveries = view.Cluster?.Recoveries ?? 0,
        };
    }

    /// <summary>Such a task still runs if a hypervisor has stopped the machine's clock during a pause. It gets no grace period.</summary>
    private static bool IsDeposed(VolumeMap map, string nodeId, string taskId) =>
        map.View.Tasks.Find(taskId) is { Status.State: <= TaskState.Running } task
        && NamedVolume.NamesIn(task).SelectMany(map.Named).Any(volume => volume.OutdatedNodeIds.Contains(nodeId));
}
