using Swarm.Model;
using Swarm.Rpc.Volumes;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>
/// Decides from a survey of the nodes which copy is the data of a volume:
/// 1. The copy that the record names is the data, unless a later generation exists.
/// 2. Only a removal by an operator lets a volume start empty.
/// 3. A record without a node takes a copy only if it is the only one, and of the same data.
/// 4. Everything else is a doubt, which an operator resolves. No time decides anything.
/// </summary>
internal sealed class DataReview(VolumeMap map, NodeCopies[] survey)
{
    /// <summary>Reviews a record that is not switching to another copy.</summary>
    internal ServiceVolume Of(ServiceVolume volume)
    {
        if (volume.NodeId.Length == 0)
        {
            return volume.Doubt == VolumeDoubt.None || IsIncomplete ? volume : Placed(volume);
        }

        var reviewed = HomeOf(volume) is { } home ? AtHome(volume, home) : Rejoined(volume);
        return HasLaterCopy(reviewed) ? reviewed with { Doubt = VolumeDoubt.Outdated } : reviewed;
    }

    /// <summary>Whether a node that is in service has not answered.</summary>
    internal bool IsIncomplete => survey.Any(node => node.IsAwaited(map.View));

    /// <summary>Drops the steps that a record was in the middle of, since the nodes may be far ahead of recovered managers.</summary>
    internal ServiceVolume AfterRecovery(ServiceVolume volume)
    {
        var home = HomeOf(volume);
        var isPending = home?.Copies.Any(copy => copy.Id == volume.PendingCopyId && copy.State == CopyState.Incoming) == true;
        var isUnexplained = volume is { Identity: null, Doubt: VolumeDoubt.None } && CopiesOf(volume).Any(copy => !copy.IsEmpty);
        return volume with
        {
            Recoveries = map.View.Cluster!.Recoveries,
            Move = null,
            PendingCopyId = isPending ? volume.PendingCopyId : "",
            Doubt = isUnexplained ? VolumeDoubt.Missing : volume.Doubt,
        };
    }

    /// <summary>Makes a live copy the data. No copy that exists now counts as a later one.</summary>
    internal ServiceVolume Identified(ServiceVolume volume, string nodeId, VolumeCopy copy) =>
        MoveSteps.KeepOthers(volume) with
        {
            NodeId = nodeId,
            Doubt = VolumeDoubt.None,
            Data = new VolumeData
            {
                Id = string.IsNullOrEmpty(copy.DataId) ? copy.Id : copy.DataId,
                Generation = CopiesOf(volume).Select(other => other.Generation).Append(volume.Data?.Generation ?? 1).Max(),
                CopyId = copy.Id,
                NodeId = nodeId,
            },
        };

    /// <summary>
    /// Returns whether a node may be the volume's machine after it has left and joined again. A clone has the same copy too, but it
    /// has another host name, or has been seen beside the original.
    /// </summary>
    internal bool MayHaveRejoined(ServiceVolume volume, string nodeId, VolumeCopy copy) =>
        (copy is { State: CopyState.Live, IsEmpty: false } || copy.Id == volume.PendingCopyId)
        && copy.Id == volume.Identity?.CopyId
        && volume.NodeId.Length > 0
        && HomeOf(volume) is null
        && !volume.Others.Any(other => other.CopyId == copy.Id)
        && (map.View.Nodes.Find(volume.NodeId) is null || map.NameOfNode(volume.NodeId) == map.NameOfNode(nodeId));

    /// <summary>Follows the volume's machine to the id with which it has joined again.</summary>
    internal ServiceVolume Rejoined(ServiceVolume volume)
    {
        var holders = survey.Where(node => node.Copies.Any(copy => MayHaveRejoined(volume, node.NodeId, copy))).ToList();
        if (holders is not [var holder] || VolumeTexts.AbsenceOf(map.View.Nodes.Find(volume.NodeId)) is null)
        {
            return volume;
        }

        return volume with
        {
            NodeId = holder.NodeId,
            Data = volume.Data! with { NodeId = holder.NodeId },
            Doubt = VolumeDoubt.None,
        };
    }

    /// <summary>Returns the candidates that are gone although nobody has removed them, as on a disk that is not mounted.</summary>
    internal IEnumerable<OtherVolumeCopy> Vanished(ServiceVolume volume) =>
        from other in volume.Others
        where volume.Doubt == VolumeDoubt.Ambiguous && other.SetAsideAt is null
        from node in survey
        where node.NodeId == other.NodeId && node.Error is null
        where node.Removed?.Contains(other.CopyId) == false && !node.Whole(volume.Name).Any(copy => copy.Id == other.CopyId)
        select other;

    private NodeCopies? HomeOf(ServiceVolume volume) => Array.Find(survey, node => node.NodeId == volume.NodeId && node.Error is null);

    private IEnumerable<VolumeCopy> CopiesOf(ServiceVolume volume) => survey.SelectMany(node => node.Whole(volume.Name));

    private ServiceVolume AtHome(ServiceVolume volume, NodeCopies home)
    {
        var (live, data) = (home.Live(volume.Name), volume.Identity);
        if (home.Missing.Contains(volume.Name))
        {
            return volume with { Doubt = VolumeDoubt.Missing };
        }

        if (data is not null && live?.Id == data.CopyId)
        {
            return volume with { Doubt = VolumeDoubt.None, Data = data with { Generation = Math.Max(data.Generation, live.Generation) } };
        }

        if (data is not null && home.Removed?.Contains(data.CopyId) == false)
        {
            return volume with { Doubt = VolumeDoubt.Missing };
        }

        if (live is not null)
        {
            return Identified(volume, home.NodeId, live);
        }

        if ((data is null && volume.Doubt != VolumeDoubt.None) || map.MountersOf(volume.Name, home.NodeId).Any())
        {
            return volume;
        }

        // Only this record has the name, and its node lists such a volume only after it has heard of the record.
        if (map.View.Services.Find(volume.Anonymous?.ServiceId ?? "") is not null)
        {
            return MoveSteps.EndStandby(volume) with { Data = null, Doubt = VolumeDoubt.None };
        }

        // The next task that claims the volume is located again.
        return MoveSteps.EndStandby(volume) with
        {
            NodeId = "",
            Users = [],
            Size = 0,
            Failure = null,
            Doubt = VolumeDoubt.None,
        };
    }

    private ServiceVolume Placed(ServiceVolume volume)
    {
        var data = volume.Identity;
        var candidates = (
            from node in survey
            let copy = node.Live(volume.Name)
            where copy is not null && !node.Missing.Contains(volume.Name) && !IsOfNamesake(volume, node.NodeId, copy)
            where !copy.IsEmpty || copy.DataId == data?.Id
            select (node.NodeId, Copy: copy)
        ).ToList();
        if (
            candidates.Count + Unreached(volume).Concat(Vanished(volume)).Count(other => other.SetAsideAt is null) > 1
            || candidates.Exists(one => CopiesOf(volume).Any(other => MayBeLater(other, one.Copy)))
        )
        {
            return volume with { Doubt = VolumeDoubt.Ambiguous };
        }

        if (candidates is [var (nodeId, only)] && (data is null || IsOf(data, only)))
        {
            return Identified(volume, nodeId, only);
        }

        return volume with
        {
            Doubt = VolumeDoubt.Missing,
        };

        // Generation 0 is a backup that an operator has restored.
        static bool IsOf(VolumeData data, VolumeCopy copy) =>
            copy.Id == data.CopyId || (copy.DataId == data.Id && (copy.Generation == 0 || copy.Generation >= data.Generation));

        bool MayBeLater(VolumeCopy other, VolumeCopy copy)
        {
            // A record can be ahead of its own copy, and a standby has the record's generation.
            var generation = copy.Id == data?.CopyId ? Math.Max(data.Generation, copy.Generation) : copy.Generation;
            return MayFollow(volume, copy.DataId, other) && (generation == 0 ? other.TakenAt is not null : other.Generation > generation);
        }
    }

    private bool IsOfNamesake(ServiceVolume volume, string nodeId, VolumeCopy copy) =>
        map.HasNamesake(volume, nodeId) || map.Named(volume.Name).Any(other => other.Id != volume.Id && other.Identity?.CopyId == copy.Id);

    /// <summary>Returns the copies that were last seen on nodes which have not answered now.</summary>
    private IEnumerable<OtherVolumeCopy> Unreached(ServiceVolume volume) =>
        volume.Others.Where(other => survey.Any(node => node.NodeId == other.NodeId && node.Error is not null));

    private bool HasLaterCopy(ServiceVolume volume) =>
        volume.Identity is { } data
        && (
            CopiesOf(volume).Any(copy => MayFollow(volume, data.Id, copy) && copy.Generation > data.Generation)
            || Unreached(volume).Any(other => (other.DataId == data.Id || IsAlone(volume)) && other.Generation > data.Generation)
        );

    /// <summary>Generations go on counting when an operator replaces the data, which managers that were set back do not know.</summary>
    private bool MayFollow(ServiceVolume volume, string dataId, VolumeCopy copy) =>
        copy.DataId == dataId || (IsAlone(volume) && !copy.IsEmpty);

    private bool IsAlone(ServiceVolume volume) => map.Named(volume.Name).All(other => other.Id == volume.Id);
}
