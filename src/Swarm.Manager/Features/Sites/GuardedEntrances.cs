using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Keeps <see cref="Cluster.GuardedEntrances"/>, in the transactions that change services.</summary>
internal static class GuardedEntrances
{
    /// <summary>For each label, so that a range of ports displaces no host name. All must fit into one transaction.</summary>
    internal const int MaxCount = 500;

    /// <summary>Paths have no limit of their own. A longer one is remembered as its host.</summary>
    private const int MaxAddressLength = 256;

    /// <summary>Adds the cluster's record to the transaction that writes a service, if that changes it.</summary>
    internal static StoreTransaction Record(StoreView view, Service service, StoreTransaction transaction) =>
        After(view, view.Cluster, service) is { } cluster ? transaction.Update(cluster) : transaction;

    /// <summary>Returns the cluster's record after a service has been written, or <c>null</c> if it stays.</summary>
    internal static Cluster? After(StoreView view, Cluster? cluster, Service service)
    {
        var (before, after) = (view.Services.Find(service.Id)?.Spec ?? new(), service.PendingDelete ? new() : service.Spec);
        var (left, guarded) = (Stored(Entrance.GuardedIn(before)), Stored(Entrance.GuardedIn(after)));
        var ended = EndedBy(before, after);
        if (cluster is null || left.Count + guarded.Count + ended.Count == 0)
        {
            return null;
        }

        // The service itself stands for what it still has, so what it leaves must be the last to be forgotten.
        left.ExceptWith(guarded);
        var all = cluster.GuardedEntrances.Except(left).Union(guarded).Concat(left).Except(ended).ToList();
        var excess = all.GroupBy(entrance => entrance.Label).SelectMany(ofLabel => ofLabel.SkipLast(MaxCount));
        ImmutableArray<Entrance> kept = [.. all.Except(excess)];
        return kept.SequenceEqual(cluster.GuardedEntrances) ? null : cluster with { GuardedEntrances = kept };
    }

    /// <summary>A public path says nothing about the private ones of other services on its host.</summary>
    private static HashSet<Entrance> EndedBy(ServiceSpec before, ServiceSpec after)
    {
        var waived = AccessLabels.Waived(after).ToList();
        if (waived.Count == 0)
        {
            return [];
        }

        var open = Entrance.Of(after).Where(entrance => waived.Contains(entrance.Label)).ToList();
        var places = open.Select(entrance => (entrance.Label, entrance.Place)).ToHashSet();
        return Stored(open.Concat(Entrance.Of(before).Where(entrance => places.Contains((entrance.Label, entrance.Place)))));
    }

    private static HashSet<Entrance> Stored(IEnumerable<Entrance> entrances) =>
        [
            .. from entrance in entrances
            where entrance.Place.Length > 0
            let keepsPath = entrance.IsSite && entrance.Text.Length <= MaxAddressLength
            select keepsPath ? entrance : entrance with { Path = "" },
        ];
}
