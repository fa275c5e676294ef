using System.Security.Cryptography;
using System.Text;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>The changes that a move makes to the record of a volume.</summary>
internal static class MoveSteps
{
    private const int RememberedFailures = 8;
    private static readonly int RememberedCopies = Thresholds.Current.ReplacedVolumeCopies;

    /// <summary>Returns the volumes that are not on the target yet, with a common move.</summary>
    internal static List<ServiceVolume> Begin(VolumeGroup group, string targetId, VolumeMoveCause cause)
    {
        var leaving = group.Volumes.Where(volume => volume.NodeId.Length > 0 && volume.NodeId != targetId).ToList();
        return leaving.ConvertAll(volume => WithMove(volume, New(volume, targetId, cause) with { Id = NewId(leaving[0]) }));
    }

    internal static VolumeMove New(ServiceVolume volume, string targetId, VolumeMoveCause cause) =>
        new()
        {
            Id = NewId(volume),
            CopyId = NewId(volume),
            TargetNodeId = targetId,
            Cause = cause,
        };

    /// <summary>
    /// Returns what a move occupies. The slots of a service move one after the other. Volumes with one name do too, so that they
    /// cannot meet on a node.
    /// </summary>
    internal static IEnumerable<string> TurnsOf(ServiceVolume volume) =>
        volume.Users.Select(user => user.ServiceName).Append("/" + volume.Name);

    internal static ServiceVolume Stop(ServiceVolume volume) => volume with { Move = volume.Move! with { IsStopping = true } };

    /// <summary>Makes a whole copy on the target the current one, as the next generation.</summary>
    internal static ServiceVolume Switch(ServiceVolume volume, string copyId)
    {
        var move = volume.Move!;
        var isReplacement = move.Cause == VolumeMoveCause.Replacement;
        var dataId = isReplacement ? move.DataId : volume.Identity?.Id;
        var next = isReplacement ? KeepOthers(volume) : WithReplaced(volume, volume.Identity?.CopyId);
        next = next.Standby?.NodeId == move.TargetNodeId ? EndStandby(next) : next;
        return next with
        {
            NodeId = move.TargetNodeId,
            ArrivalNodeId = move.Cause == VolumeMoveCause.Placement ? volume.ArrivalNodeId : move.TargetNodeId,
            PendingCopyId = copyId,
            OutdatedNodeIds = [.. volume.OutdatedNodeIds.Append(volume.NodeId).Except(["", move.TargetNodeId])],
            Others = next.Others.RemoveAll(other => other.CopyId == copyId && other.NodeId == move.TargetNodeId),
            ReplacedCopyIds = next.ReplacedCopyIds.Remove(copyId),
            Data = new VolumeData
            {
                Id = string.IsNullOrEmpty(dataId) ? copyId : dataId,
                Generation = volume.Others.Select(other => other.Generation).Append(volume.Data?.Generation ?? 1).Max() + 1,
                CopyId = copyId,
                NodeId = move.TargetNodeId,
            },
            Doubt = VolumeDoubt.None,

            // A task may have made its first write as it stopped, so the new node must look again.
            Writes = !isReplacement && volume.Writes == VolumeWrites.Seen ? VolumeWrites.Seen : VolumeWrites.Unknown,
            FirstTaskId = "",
            Lease = null,
            Loss = move.Loss ?? volume.Loss,
            Move = null,
            Failure = null,
        };
    }

    /// <summary>Begins a move. A request forgets the arrival of the previous one.</summary>
    internal static ServiceVolume WithMove(ServiceVolume volume, VolumeMove move) =>
        volume with
        {
            Move = move,
            ArrivalNodeId = move.Cause == VolumeMoveCause.Placement ? volume.ArrivalNodeId : "",
        };

    /// <summary>When a volume gets other data, its old copies and its standby may be the last of the former data.</summary>
    internal static ServiceVolume KeepOthers(ServiceVolume volume)
    {
        if (volume.Data is null || !volume.HasData())
        {
            return volume;
        }

        return volume with
        {
            Standby = null,
            ReplacedCopyIds = [],
            Others = [.. volume.Others.Select(other => other with { HasDiverged = true })],
        };
    }

    /// <summary>Lets the standby expire like the old copy of a move.</summary>
    internal static ServiceVolume EndStandby(ServiceVolume volume) => WithReplaced(volume, volume.Standby?.CopyId) with { Standby = null };

    /// <summary>Ends a move, and leaves the data where it is.</summary>
    internal static ServiceVolume Fail(ServiceVolume volume, string reason, DateTimeOffset now) =>
        volume with
        {
            Move = null,
            Failure = new VolumeMoveFailure
            {
                Message = VolumeTexts.Printable(reason),
                At = now,
                TargetNodeIds = [.. (volume.Failure?.TargetNodeIds ?? []).Append(volume.Move!.TargetNodeId).TakeLast(RememberedFailures)],
            },
        };

    private static ServiceVolume WithReplaced(ServiceVolume volume, string? copyId) =>
        copyId is null ? volume : volume with { ReplacedCopyIds = [.. volume.ReplacedCopyIds.Union([copyId]).TakeLast(RememberedCopies)] };

    /// <summary>Only one commit can replace a version of a record, so an id that is derived from it is unique.</summary>
    internal static string NewId(ServiceVolume volume) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{volume.Id} {volume.Meta.Version} {volume.Meta.UpdatedAt.UtcTicks}")),
            0,
            12
        );
}
