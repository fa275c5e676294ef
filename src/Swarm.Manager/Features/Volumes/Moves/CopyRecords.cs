using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Writes what the nodes have reported into the records of the volumes.</summary>
internal static class CopyRecords
{
    /// <summary>A size is written again only if it has changed by this part, so that a growing volume does not fill the log.</summary>
    private const int SizeTolerance = 50;
    private const int MaxOthers = 64;

    /// <summary>Returns false if a record has changed meanwhile.</summary>
    /// <param name="before">A view that is older than the survey. A record that has changed since conflicts.</param>
    internal static async Task<bool> UpdateAsync(
        IObjectStore store,
        StoreView before,
        NodeCopies[] survey,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var map = new VolumeMap(before);
        var isComplete = true;
        foreach (var volume in before.Volumes)
        {
            var updated = Updated(map, volume, survey, map.View.Now);
            var transaction = new StoreTransaction();
            if (
                updated is { NodeId: "", IsUnbound: false, Doubt: VolumeDoubt.None, Users: [], OutdatedNodeIds: [], Move: null }
                && !updated.Others.Any(other => other.SetAsideAt is not null)
            )
            {
                transaction.Delete(volume);
            }
            else if (!Codec.AreEqual(updated, volume))
            {
                transaction.Update(updated);
            }

            isComplete &= await store.TryCommitAsync(transaction, time, cancellation);
        }

        return isComplete;
    }

    private static ServiceVolume Updated(VolumeMap map, ServiceVolume volume, NodeCopies[] survey, DateTimeOffset now)
    {
        var review = new DataReview(map, survey);
        if (map.View.PhaseOf(volume) == VolumePhase.Unverified)
        {
            if (review.IsIncomplete)
            {
                return volume;
            }

            volume = review.AfterRecovery(volume);
        }

        if (volume.IsSwitching())
        {
            return volume.Move is null ? review.Rejoined(volume) : volume;
        }

        volume = volume.IsUnbound ? volume : review.Of(volume);
        var isGone = volume.IsUnbound
            ? survey.All(node => node.Error is null && node.Live(volume.Name)?.IsUnbound != true)
            : !volume.HasData() && !map.UsersOf(volume).Any();
        if (isGone)
        {
            volume = volume with { NodeId = "", Users = [], IsUnbound = false, Size = 0, Failure = null };
        }
        else if (
            volume.Doubt == VolumeDoubt.None
            && Array.Find(survey, node => node.NodeId == volume.NodeId)?.Live(volume.Name) is { } current
        )
        {
            var isResized = current.Size >= 0 && Math.Abs(current.Size - volume.Size) > volume.Size / SizeTolerance;
            volume = volume with { IsUnbound = volume.IsUnbound || current.IsUnbound, Size = isResized ? current.Size : volume.Size };
        }

        // A service that has given up its claim may write elsewhere, so it is located again when it claims once more.
        var users = volume.Users.RemoveAll(user =>
            map.View.Services.FindByName(user.ServiceName) is { } service
            && service.Id != volume.Anonymous?.ServiceId
            && !map.UsersOf(volume).Any(task => task.ServiceName == user.ServiceName)
        );
        var others = survey.SelectMany(node => OthersOn(node, volume, map, review, now)).Concat(review.Vanished(volume)).Take(MaxOthers);
        return volume with
        {
            Users = users,
            Others = [.. others],
            Standby = Confirmed(volume.Standby, survey),
            Loss = Unsettled(map, volume, survey),
        };
    }

    /// <summary>A loss is reported until the copy with its writes is gone, or is the data again.</summary>
    private static VolumeLoss? Unsettled(VolumeMap map, ServiceVolume volume, NodeCopies[] survey)
    {
        if (volume.Loss is not { } loss)
        {
            return null;
        }

        var node = Array.Find(survey, node => node.NodeId == loss.NodeId && node.Error is null);
        var isGone = map.View.Nodes.Find(loss.NodeId) is null || node?.Copies.Any(copy => copy.Id == loss.CopyId) == false;
        return isGone || volume.Identity?.CopyId == loss.CopyId ? null : loss;
    }

    /// <summary>A standby that its node no longer has must not be promised.</summary>
    private static VolumeStandby? Confirmed(VolumeStandby? standby, NodeCopies[] survey)
    {
        var node = Array.Find(survey, node => node.NodeId == standby?.NodeId && node.Error is null);
        var isLost =
            standby?.TakenAt is not null
            && node?.Copies.Any(copy => copy.Id == standby.CopyId && copy.State == CopyState.SetAside) == false;
        return isLost ? null : standby;
    }

    private static IEnumerable<OtherVolumeCopy> OthersOn(
        NodeCopies node,
        ServiceVolume volume,
        VolumeMap map,
        DataReview review,
        DateTimeOffset now
    )
    {
        var known = volume.Others.Where(other => other.NodeId == node.NodeId).ToList();
        if (node.Error is not null)
        {
            return known;
        }

        return from copy in node.Whole(volume.Name)
            let isAside = copy.State == CopyState.SetAside
            where isAside ? IsOwnOldCopy(copy) : IsRival(copy)
            let before = known.Find(other => other.CopyId == copy.Id)
            orderby copy.Id
            select new OtherVolumeCopy
            {
                NodeId = node.NodeId,
                CopyId = copy.Id,
                SetAsideAt = isAside ? before?.SetAsideAt ?? now : null,
                HasDiverged = !isAside || (!copy.IsUnwritten && (before?.HasDiverged ?? MayBeLast(copy))),
                IsLeftBehind = before?.IsLeftBehind ?? (!isAside && known.Exists(other => other is { IsLeftBehind: true, CopyId: "" })),
                DataId = copy.DataId,
                Generation = copy.Generation,
                Size = copy.Size >= 0 ? copy.Size : before?.Size ?? 0,
                ModifiedAt = copy.Size >= 0 ? copy.ModifiedAt : before?.ModifiedAt,
            };

        bool MayBeLast(VolumeCopy copy) => !copy.IsEmpty && !volume.ReplacedCopyIds.Contains(copy.Id);

        bool IsOwnOldCopy(VolumeCopy copy) =>
            copy.Id != volume.Standby?.CopyId
            && !map.Named(volume.Name)
                .Any(other => other.Id != volume.Id && (other.Standby?.CopyId == copy.Id || other.ReplacedCopyIds.Contains(copy.Id)));

        bool IsRival(VolumeCopy copy) =>
            volume.HasData()
            && copy is { IsEmpty: false, IsUnbound: false }
            && (!copy.IsUnwritten || volume.Doubt != VolumeDoubt.None)
            && !map.HasNamesake(volume, node.NodeId)
            && !review.MayHaveRejoined(volume, node.NodeId, copy)
            && (volume.Doubt != VolumeDoubt.None || (volume.NodeId != node.NodeId && !volume.OutdatedNodeIds.Contains(node.NodeId)));
    }
}
