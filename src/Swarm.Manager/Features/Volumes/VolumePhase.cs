using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>What is happening to a volume. The first that applies counts.</summary>
internal enum VolumePhase
{
    /// <summary>It mounts a device or is disposable, and binds no task.</summary>
    Unbound,

    /// <summary>The managers were recovered, perhaps from an old disk, and have not compared the record with the nodes yet.</summary>
    Unverified,

    /// <summary>A move or a replacement stops the tasks, and completes the new copy.</summary>
    Stopping,

    /// <summary>A move or a replacement fills the new copy while the tasks run.</summary>
    Copying,

    /// <summary>It is unclear which copy is the data. <see cref="ServiceVolume.Doubt"/> says why.</summary>
    InDoubt,

    /// <summary>There is no data yet.</summary>
    New,

    /// <summary>Its node is down, or was removed.</summary>
    Away,

    /// <summary>Its node has yet to mount the new copy under the volume's name.</summary>
    Installing,

    Ready,
}

internal static class VolumePhases
{
    internal static VolumePhase PhaseOf(this StoreView view, ServiceVolume volume) =>
        volume switch
        {
            { IsUnbound: true } => VolumePhase.Unbound,
            _ when volume.Recoveries < view.Cluster?.Recoveries => VolumePhase.Unverified,
            { Move.IsStopping: true } => VolumePhase.Stopping,
            { Move: not null } => VolumePhase.Copying,
            { Doubt: not VolumeDoubt.None } => VolumePhase.InDoubt,
            { NodeId: "" } => VolumePhase.New,
            _ when VolumeTexts.AbsenceOf(view.Nodes.Find(volume.NodeId)) is not null => VolumePhase.Away,
            { PendingCopyId.Length: > 0 } => VolumePhase.Installing,
            _ => VolumePhase.Ready,
        };

    /// <summary>Returns the volume's lease, unless it is of another node or from before a recovery of the managers.</summary>
    internal static VolumeLease? LeaseOf(this StoreView view, ServiceVolume volume) =>
        volume.Lease is { } lease && lease.NodeId == volume.NodeId && lease.Recoveries == (view.Cluster?.Recoveries ?? 0) ? lease : null;

    /// <summary>Returns whether tasks have written to the volume, whether its data can be found now or not.</summary>
    internal static bool HasData(this ServiceVolume volume) =>
        !volume.IsUnbound && (volume.NodeId.Length > 0 || volume.Doubt != VolumeDoubt.None);

    /// <summary>Returns whether another copy is becoming the current one.</summary>
    internal static bool IsSwitching(this ServiceVolume volume) => volume.Move is not null || volume.PendingCopyId.Length > 0;

    /// <summary>Returns whether this copy is becoming the current one.</summary>
    internal static bool IsSwitchingTo(this ServiceVolume volume, string copyId) =>
        volume.PendingCopyId == copyId || volume.Move?.CopyId == copyId;
}
