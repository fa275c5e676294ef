using Swarm.Model;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay;

// Creates the bridge and the tunnel of a network, or takes over those of an earlier run.
internal sealed partial class OverlayLinks
{
    /// <summary>Takes over only the bridge of an earlier run, for a network that <see cref="Put"/> has refused.</summary>
    /// <returns>`null` if that run has not completed the bridge.</returns>
    public OverlayLink? KeepBridge(string nodeId, NetworkTable table)
    {
        if (!HasNamespace || Route.FindLink(BridgeNameOf(table.Network.Id)) is not { IsUp: true } bridge)
        {
            return null;
        }

        var tunnel = _underlay.TunnelOf(nodeId, table);
        var link = new OverlayLink(bridge.Name, bridge.Index, tunnel.Name, TunnelIndex: 0, tunnel);
        _networks[table.Network.Id] = new NetworkLinks(link, table.Keys is not null, []);
        return link;
    }

    /// <summary>
    /// Returns the network's current links if they match the tunnel, else those of an earlier run, else new ones.
    /// </summary>
    private NetworkLinks EnsureLinks(NetworkTable table, VxlanLink tunnel)
    {
        var networkId = table.Network.Id;
        var present = _networks.GetValueOrDefault(networkId);
        var isAsWanted = present?.Link.Tunnel == tunnel && present.IsSealed == (table.Keys is not null);
        if (isAsWanted && IsComplete(present!.Link))
        {
            return present;
        }

        var adopted = present is null or { Link.IsOnlyBridge: true } && table.Keys is null ? FindLinks(networkId, tunnel) : null;
        var links = adopted ?? new NetworkLinks(Create(table, tunnel), table.Keys is not null, []);
        if (present is not null && present.Link.Index != links.Link.Index)
        {
            ForgetLocalPorts(networkId); // they are on no bridge until they are added to the new one
        }

        return links;
    }

    /// <summary>
    /// Returns the links of an earlier run with their entries, or `null` if they differ from what is wanted now.
    /// </summary>
    private NetworkLinks? FindLinks(string networkId, VxlanLink tunnel)
    {
        if (
            Route.FindLink(BridgeNameOf(networkId)) is not { } bridge
            || Route.FindLink(tunnel.Name) is not { } link
            || link.Alias != tunnel.ToString()
            || link.MasterIndex != bridge.Index
        )
        {
            return null;
        }

        var entries = new Dictionary<EntryKey, LinkEntry>();
        foreach (var entry in Route.Entries(link.Index))
        {
            entries[EntryKey.Of(entry)] = entry;
        }

        return new NetworkLinks(new OverlayLink(bridge.Name, bridge.Index, link.Name, link.Index, tunnel), IsSealed: false, entries);
    }

    private static string BridgeNameOf(string networkId) => NodeLinks.BridgePrefix + networkId[..Math.Min(networkId.Length, 12)];

    private OverlayLink Create(NetworkTable table, VxlanLink tunnel)
    {
        var name = BridgeNameOf(table.Network.Id);
        Route.TryDeleteLink(tunnel.Name);
        if (Route.FindLink(name) is null)
        {
            Route.AddBridge(name);
        }

        if (table.Keys is null)
        {
            AddVxlan(tunnel, table.Network.EnableIPv6);
        }
        else
        {
            sealedPath.AddLink(tunnel, Namespace);
            Route.SetMtu(tunnel.Name, tunnel.Mtu);
        }

        Route.SetMaster(tunnel.Name, name);
        Route.SetLearning(tunnel.Name, on: false);
        Route.SetMtu(name, tunnel.Mtu);
        Route.SetUp(tunnel.Name);
        Route.SetUp(name);
        Route.SetAlias(tunnel.Name, tunnel.ToString()); // last: a link with an alias is complete
        return new OverlayLink(name, Route.FindLink(name)!.Index, tunnel.Name, Route.FindLink(tunnel.Name)!.Index, tunnel);
    }

    private void AddVxlan(VxlanLink tunnel, bool hasIPv6)
    {
        hostRoute.AddVxlan(tunnel, Namespace);
        if (hasIPv6)
        {
            Namespace.Run(() =>
            {
                const string generateNone = "1";
                Sysctl.Set($"net/ipv6/conf/{tunnel.Name}/addr_gen_mode", generateNone); // it answers for others and needs no address
                Sysctl.Set($"net/ipv6/conf/{tunnel.Name}/disable_ipv6", "0");
            });
        }
    }
}
