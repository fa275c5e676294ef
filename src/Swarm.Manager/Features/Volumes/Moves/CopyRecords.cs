using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Volumes.Moves;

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
        foreach (var volume in before.Volumes.Where(volume => volume is { Move: null, PendingCopyId: "" }))
        {
            var updated = Updated(map, volume, survey, time.GetUtcNow());
            var transaction = new StoreTransaction();
            if (
                updated is { NodeId: "", IsUnbound: false, Users: [], OutdatedNodeIds: [] }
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
        var home = Array.Find(survey, node => node.NodeId == volume.NodeId);
        var current = home?.Live(volume.Name);
        var isGone = volume switch
        {
            { IsUnbound: true } => survey.All(node => node.Error is null && node.Live(volume.Name)?.IsUnbound != true),
            { NodeId: "" } => !map.UsersOf(volume).Any(),
            _ => home is { Error: null } && current is null && !map.MountersOf(volume.Name, volume.NodeId).Any(),
        };
        if (isGone)
        {
            // An operator has removed the volume. The next task that claims it is located again.
            volume = volume with { NodeId = "", Users = [], IsUnbound = false, Size = 0, Failure = null };
        }
        else if (current is not null)
        {
            var isResized = current.Size >= 0 && Math.Abs(current.Size - volume.Size) > volume.Size / SizeTolerance;
            volume = volume with { IsUnbound = volume.IsUnbound || current.IsUnbound, Size = isResized ? current.Size : volume.Size };
        }

        // A service that has given up its claim may write elsewhere, so it is located again when it claims once more.
        var users = volume.Users.RemoveAll(user =>
            map.View.Services.FindByName(user.ServiceName) is not null
            && !map.UsersOf(volume).Any(task => task.ServiceName == user.ServiceName)
        );
        return volume with { Users = users, Others = [.. survey.SelectMany(node => OthersOn(node, volume, now)).Take(MaxOthers)] };
    }

    private static IEnumerable<OtherVolumeCopy> OthersOn(NodeCopies node, ServiceVolume volume, DateTimeOffset now)
    {
        var known = volume.Others.Where(other => other.NodeId == node.NodeId).ToList();
        if (node.Error is not null)
        {
            return known;
        }

        var mayDiverge =
            !volume.IsUnbound && volume.NodeId.Length > 0 && volume.NodeId != node.NodeId && !volume.OutdatedNodeIds.Contains(node.NodeId);
        return from copy in node.Copies
            where copy.Name == volume.Name
            let isAside = copy.State == CopyState.SetAside
            where isAside || (mayDiverge && copy is { State: CopyState.Live, IsEmpty: false, IsUnbound: false })
            let before = known.Find(other => other.CopyId == copy.Id)
            orderby copy.Id
            select new OtherVolumeCopy
            {
                NodeId = node.NodeId,
                CopyId = copy.Id,
                SetAsideAt = isAside ? before?.SetAsideAt ?? now : null,
                HasDiverged = !isAside || before?.HasDiverged == true,
            };
    }
}
