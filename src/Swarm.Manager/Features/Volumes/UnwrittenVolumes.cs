using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Volumes;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Says which volumes have nothing that a task could not also get on another node. They never keep it from starting.</summary>
internal static class UnwrittenVolumes
{
    /// <summary>A node that was last seen with a release before 1.4 has reported no writes, so there may have been some.</summary>
    internal static bool IsUnwritten(this VolumeMap map, ServiceVolume volume) =>
        volume.Writes == VolumeWrites.None
        && map.View.Nodes.Find(volume.NodeId)?.Description.ReportsWrites != false
        && map.AreAllClaims(volume, BeginsAnywhere);

    /// <summary>A record without writes stays watched even if its kind has changed, because a rollback can change that again.</summary>
    internal static bool IsWatched(this VolumeMap map, ServiceVolume volume) =>
        volume.Writes switch
        {
            VolumeWrites.Unknown => map.AreAllClaims(volume, BeginsAnywhere),
            var writes => writes == VolumeWrites.None,
        };

    /// <summary>Returns whether the tasks of a volume start on another node if its own is lost. Anonymous volumes of replicas do.</summary>
    internal static bool FailsOver(this VolumeMap map, ServiceVolume volume) =>
        volume is { Standby: null, PendingCopyId: "" }
        && (map.IsUnwritten(volume) || map.AreAllClaims(volume, (user, claim) => claim.IsAnonymous && !map.IsSingle(user)));

    /// <summary>Returns whether the scheduler may ever have placed a task without this volume.</summary>
    internal static bool MayBeLeft(this ServiceVolume volume) => volume.Anonymous is not null || volume.Writes != VolumeWrites.Unknown;

    /// <summary>Returns whether every node can give a task this volume as it was before the first write.</summary>
    internal static bool BeginsAnywhere(SwarmTask task, NamedVolume claim) =>
        claim.IsAnonymous
        || (
            MountRecord.KindOf(task.ServiceLabels, claim.Mount.Target) == SourceKind.Undeclared
            && task.Spec.Container.Secrets.Any(archive => archive.TargetPath == claim.Mount.Target)
        );

    /// <summary>Returns the records that a node's report changes. A late report cannot take back a write.</summary>
    internal static IEnumerable<ServiceVolume> Reported(VolumeMap map, string nodeId, IEnumerable<VolumeWrite> reports) =>
        from report in reports.OfType<VolumeWrite>().DistinctBy(report => report.Name)
        from volume in map.Named(report.Name ?? "")
        let writes = report.IsWritten ? VolumeWrites.Seen : VolumeWrites.None
        where volume.NodeId == nodeId && volume.Writes < writes
        select volume with
        {
            Writes = writes,
        };

    private static bool IsSingle(this VolumeMap map, SwarmTask user) =>
        map.View.Services.Find(user.ServiceId) is { } service && MountClass.IsSingle(service.Spec);

    private static bool AreAllClaims(this VolumeMap map, ServiceVolume volume, Func<SwarmTask, NamedVolume, bool> holds) =>
        map.UsersOf(volume).ToList() is [_, ..] users
        && users.TrueForAll(user => map.ClaimsOf(user).Any(claim => claim.Name == volume.Name && holds(user, claim)));
}
