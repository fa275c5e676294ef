using System.Collections.Immutable;
using Swarm.Networking.Ipam;
using Swarm.Networking.Networks;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Bridge;

/// <summary>
/// The bridge <c>docker_gwbridge</c>, which gives containers on overlay networks access to other machines. It is
/// created with the first container that needs it and removed with the last overlay network. Containers of an overlay that
/// overlaps it get a further bridge, because managers cannot know the subnets that nodes have chosen.
/// </summary>
internal sealed class OverlayGateway(
    LiveNetworks networks,
    SandboxStore sandboxes,
    ClusterTables tables,
    LocalNetworks local,
    HostLinks links
)
{
    /// <summary>Returns the gateway bridge if a container on these networks needs it, or `null`.</summary>
    /// <exception cref="NetworkFault">The bridge cannot be created.</exception>
    public async Task<LiveNetwork?> ForAsync(IReadOnlyCollection<LiveNetwork> joined)
    {
        var hasOverlay = joined.Any(network => network.Record is { IsOverlay: true, Internal: false });
        var hasOtherGateway = joined.Any(network =>
            network.Record is { IsOverlay: false, Internal: false, IsForOverlays: false, Name: not NetworkRecord.Gateway }
        );
        if (!hasOverlay || hasOtherGateway)
        {
            return null;
        }

        var record = networks
            .Records.Values.Where(record => record.IsForOverlays || record.Name == NetworkRecord.Gateway)
            .OrderBy(record => (record.Name.Length, record.Name))
            .FirstOrDefault(record => !joined.Any(network => network.Record.IsOverlay && Overlap(network.Record, record)))
            ?? await local.CreateAsync(Spec(), isForOverlays: true);
        return networks[record.Id];
    }

    /// <summary>Removes the bridges after the last of the cluster's networks.</summary>
    public async Task RemoveUnusedAsync()
    {
        if (!tables.All.IsEmpty)
        {
            return;
        }

        foreach (var gateway in networks.Records.Values.Where(record => record.IsForOverlays && !sandboxes.On(record.Id).Any()).ToList())
        {
            await local.DeleteAsync(gateway);
        }
    }

    private static bool Overlap(NetworkRecord one, NetworkRecord other) =>
        one.Pools.Any(pool => other.Pools.Any(theirs => Subnets.Overlap(pool.Subnet, theirs.Subnet)));

    private NetworkSpec Spec()
    {
        var name = NetworkRecord.Gateway;
        for (var number = 2; networks.Records.Values.Any(record => record.Name == name); number++)
        {
            name = $"{NetworkRecord.Gateway}_{number}";
        }

        var options = ImmutableSortedDictionary<string, string>
            .Empty.Add(BridgeSettings.IccOption, "false")
            .Add(BridgeSettings.MasqueradeOption, "true");
        if (name == NetworkRecord.Gateway && !links.Exists(name)) // another daemon on this host may have the link
        {
            options = options.Add(BridgeSettings.NameOption, NetworkRecord.Gateway);
        }

        // A UDP server that is bound to no address answers through its default route, so IPv6 clients of published
        // ports need one.
        var needsIPv6 = tables.Ingress is { Network.EnableIPv6: true };
        return new NetworkSpec(name) { EnableIPv6 = needsIPv6 ? true : null, Options = options };
    }
}
