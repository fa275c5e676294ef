using System.Collections.Concurrent;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Volumes;

/// <summary>Remembers which other node may read which volume of this one, by the id of the new copy. Thread-safe.</summary>
internal sealed class VolumeOffers(TimeProvider time)
{
    /// <summary>The leader repeats an offer every second while it is needed.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(3);

    /// <summary>The moves to a standby and its passes have the same copy, and must not replace each other's offers.</summary>
    private readonly ConcurrentDictionary<(string CopyId, string MoveId), Entry> _offers = new();

    /// <summary>Returns the size that an earlier offer had, so that a volume is measured once for each move.</summary>
    internal long? SizeOf(string copyId) => Latest(copyId)?.Size;

    /// <param name="uses">See <see cref="Engine.Volumes.VolumeStore.UsesOf"/>.</param>
    /// <exception cref="RpcFault">The volume was used after a final offer.</exception>
    internal void Add(VolumeOffer offer, long size, long uses)
    {
        var key = (offer.CopyId, offer.MoveId);
        if (!offer.IsForStandby && _offers.TryGetValue(key, out var known) && known.Offer.IsFinal && (!offer.IsFinal || known.Uses != uses))
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, $"volume {offer.Name} was used after its tasks had stopped");
        }

        _offers[key] = new Entry(offer, size, uses, time.GetTimestamp());
        foreach (var expired in _offers.Where(pair => time.GetElapsedTime(pair.Value.At) > Lifetime))
        {
            _offers.TryRemove(expired);
        }
    }

    /// <summary>Returns the offer by which a node may read a volume.</summary>
    /// <exception cref="RpcFault">It may read none.</exception>
    internal VolumeOffer For(string nodeId, string copyId)
    {
        if (Latest(copyId) is not { } known || known.Offer.TargetNodeId != nodeId || time.GetElapsedTime(known.At) > Lifetime)
        {
            throw new RpcFault(RpcStatus.PermissionDenied, $"no manager has offered this volume to node {nodeId}");
        }

        return known.Offer;
    }

    private Entry? Latest(string copyId) => _offers.Values.Where(entry => entry.Offer.CopyId == copyId).MaxBy(entry => entry.At);

    private sealed record Entry(VolumeOffer Offer, long Size, long Uses, long At);
}
