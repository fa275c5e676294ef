using Swarm.Model;
using Swarm.Rpc.Volumes;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Changes what a record says about the node of its data, without a move.</summary>
internal static class RecordPlace
{
    /// <summary>Takes a record from its node. The copy there is set aside if it was unwritten, and otherwise counts as diverged.</summary>
    internal static ServiceVolume Left(VolumeMap map, ServiceVolume volume, string used)
    {
        var next = MoveSteps.KeepOthers(volume) with { NodeId = "", Move = null, FirstTaskId = "", Doubt = VolumeDoubt.None };
        if (volume.NodeId.Length > 0 && map.IsUnwritten(volume))
        {
            var writes = map.View.Nodes.Find(used) is null ? VolumeWrites.Unknown : VolumeWrites.None;
            return next with { Writes = writes, OutdatedNodeIds = [.. volume.OutdatedNodeIds.Union([volume.NodeId])] };
        }

        var left = new OtherVolumeCopy
        {
            NodeId = volume.NodeId,
            CopyId = volume.Identity?.CopyId ?? "",
            DataId = volume.Identity?.Id ?? "",
            Generation = volume.Identity?.Generation ?? 0,
            Size = volume.Size,
            HasDiverged = true,
            IsLeftBehind = true,
        };
        var hasFailedOver = volume.NodeId.Length > 0 && map.FailsOver(volume);
        return next with { Writes = VolumeWrites.Unknown, Others = hasFailedOver ? next.Others.Add(left) : next.Others };
    }

    /// <summary>Gives a record without data its node, if exactly one has any.</summary>
    internal static ServiceVolume WithHolder(VolumeMap map, ServiceVolume volume, List<string> holders, NodeCopies[] survey)
    {
        if (holders is [var holder])
        {
            if (Array.Find(survey, node => node.NodeId == holder)?.Live(volume.Name) is not { } copy)
            {
                return volume with { NodeId = holder, IsUnbound = false };
            }

            return new DataReview(map, survey).Identified(volume, holder, copy) with
            {
                Size = Math.Max(0, copy.Size),
                IsUnbound = copy.IsUnbound,
            };
        }

        if (survey.Any(node => node.Live(volume.Name)?.IsUnbound == true))
        {
            return volume with { IsUnbound = true };
        }

        if (holders.Count > 1)
        {
            return volume with { IsUnbound = false, Doubt = VolumeDoubt.Ambiguous };
        }

        // An old copy or a standby that no record explains shows that there was data, for example in a former cluster.
        var hadData =
            !map.Named(volume.Name).Any()
            && survey.Any(node =>
                node.Missing.Contains(volume.Name)
                || node.Whole(volume.Name).Any(copy => copy is { State: CopyState.SetAside, IsEmpty: false, IsUnwritten: false })
            );
        return volume with { IsUnbound = false, Doubt = hadData ? VolumeDoubt.Missing : VolumeDoubt.None };
    }
}
