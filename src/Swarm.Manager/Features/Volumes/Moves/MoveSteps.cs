using System.Security.Cryptography;
using System.Text;
using Swarm.Model;

namespace Swarm.Manager.Volumes.Moves;

/// <summary>The changes that a move makes to the record of a volume.</summary>
internal static class MoveSteps
{
    private const int RememberedFailures = 8;

    /// <summary>Returns the volumes that are not on the target yet, with a common move.</summary>
    internal static List<ServiceVolume> Begin(VolumeGroup group, string targetId, VolumeMoveCause cause)
    {
        var leaving = group.Volumes.Where(volume => volume.NodeId.Length > 0 && volume.NodeId != targetId).ToList();
        return leaving.ConvertAll(volume => volume with { Move = New(volume, targetId, cause) with { Id = NewId(leaving[0]) } });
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

    /// <summary>Makes the new copy the current one.</summary>
    internal static ServiceVolume Switch(ServiceVolume volume) =>
        volume with
        {
            NodeId = volume.Move!.TargetNodeId,
            PendingCopyId = volume.Move.CopyId,
            OutdatedNodeIds = [.. volume.OutdatedNodeIds.Append(volume.NodeId).Except(["", volume.Move.TargetNodeId])],
            Others = [.. volume.Others.Where(other => other.CopyId != volume.Move.CopyId)],
            FirstTaskId = "",
            Move = null,
            Failure = null,
        };

    /// <summary>Ends a move, and leaves the data where it is.</summary>
    internal static ServiceVolume Fail(ServiceVolume volume, string reason, DateTimeOffset now) =>
        volume with
        {
            Move = null,
            Failure = new VolumeMoveFailure
            {
                Message = TerminalText.Printable(string.Concat(reason.EnumerateRunes().Take(Condition.MaxText))),
                At = now,
                TargetNodeIds = [.. (volume.Failure?.TargetNodeIds ?? []).Append(volume.Move!.TargetNodeId).TakeLast(RememberedFailures)],
            },
        };

    /// <summary>Only one commit can replace a version of a record, so an id that is derived from it is unique.</summary>
    private static string NewId(ServiceVolume volume) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{volume.Id} {volume.Meta.Version} {volume.Meta.UpdatedAt.UtcTicks}")),
            0,
            12
        );
}
