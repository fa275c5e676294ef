using Swarm.Networking.Networks;

namespace Swarm.Networking.Bridge;

/// <summary>Creates the record of a new network as requested by a user or the cluster.</summary>
internal sealed class NetworkPlanner(BridgeOptions options, HostLinks links, TimeProvider time, Random random)
{
    /// <param name="existing">All networks of this node.</param>
    /// <param name="clusterId">The network's id in the cluster, or `null` for a network of this node.</param>
    /// <exception cref="NetworkFault">The request is invalid, or conflicts with another network.</exception>
    public NetworkRecord Plan(NetworkSpec spec, IEnumerable<NetworkRecord> existing, string? clusterId)
    {
        var id = clusterId ?? Identifiers.New(random);
        var byKind = existing.ToLookup(other => other.IsOverlay);
        var overlays = byKind[true].SelectMany(overlay => overlay.Pools).Select(pool => pool.Subnet);
        return NetworkPlan.Of(
            spec,
            id,
            time.GetUtcNow(),
            [.. byKind[false]],
            [.. links.UsedSubnets(), .. overlays],
            options.NewNetworks
        ) with
        {
            IsOfCluster = clusterId is not null,
        };
    }
}
