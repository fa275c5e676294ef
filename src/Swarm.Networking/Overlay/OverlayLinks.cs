using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Overlay.Sealing;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Manages the bridges and VXLAN links of overlay networks. All are in one namespace of their own, apart from the
/// host's addresses, routes and firewall, and from other daemons. Only the encapsulated packets pass the host.
/// Forwarding entries come from the tables: nothing is flooded or learned.
/// </summary>
internal sealed class OverlayLinks(RouteSocket hostRoute, SealedPath sealedPath, string folder) : IDisposable
{
    private readonly Underlay _underlay = new(hostRoute);
    private readonly string _path = Path.Combine(folder, "netns");
    private readonly Dictionary<string, NetworkLinks> _networks = [];

    /// <summary>Bridge ports of containers on this node, by network and hardware address.</summary>
    private readonly Dictionary<(string NetworkId, PhysicalAddress Mac), int> _localPorts = [];
    private NetworkNamespace? _namespace;
    private RouteSocket? _route;

    /// <param name="Entries">The entries that the kernel has.</param>
    private sealed record NetworkLinks(OverlayLink Link, Dictionary<EntryKey, LinkEntry> Entries);

    /// <summary>Identifies an entry. A new entry with the same key replaces the old one.</summary>
    private readonly record struct EntryKey(LinkEntryKind Kind, object Address)
    {
        public static EntryKey Of(LinkEntry entry) => new(entry.Kind, entry.Kind == LinkEntryKind.Neighbour ? entry.Address! : entry.Mac);
    }

    /// <summary>Whether the namespace exists.</summary>
    public bool HasNamespace => _namespace is not null;

    /// <summary>The namespace of the bridges.</summary>
    public NetworkNamespace Namespace => _namespace ?? throw new InvalidOperationException("there is no overlay network");

    public RouteSocket Route => _route ?? throw new InvalidOperationException("there is no overlay network");

    public OverlayLink? Find(string networkId) => _networks.GetValueOrDefault(networkId)?.Link;

    /// <summary>
    /// Creates the network's links if they are missing, and writes new forwarding entries. Old entries stay until
    /// <see cref="Trim"/>.
    /// </summary>
    /// <exception cref="NetworkFault">The kernel refuses the links or entries.</exception>
    public OverlayLink Put(string nodeId, NetworkTable table)
    {
        var name = table.Network.Annotations.Name;
        Enter();
        var tunnel = _underlay.TunnelOf(nodeId, table);
        try
        {
            EnsureFamilies(table, tunnel);
            if (table.Keys is not null)
            {
                sealedPath.Enter(_underlay.SealedEndpointOf(nodeId, table));
                sealedPath.Put(new SealedNetwork(nodeId, table, SealedPath.PortOf(table)));
            }

            var links = EnsureLinks(table, tunnel);
            WriteEntries(nodeId, table, links);
            _networks[table.Network.Id] = links;
            return links.Link;
        }
        catch (NetlinkException error) when (error.AlreadyExists)
        {
            throw new NetworkFault(
                NetworkFaultKind.Refused,
                $"network {name}: VXLAN identifier {tunnel.Vni} is already used on UDP port {tunnel.Port} of this host, "
                    + "by another daemon or a link created by hand (ip -d link show type vxlan); "
                    + "use --data-path-port to give the cluster a port of its own",
                error
            );
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            throw new NetworkFault(NetworkFaultKind.Refused, $"cannot create network {name} on this node: {error.Message}", error);
        }
        catch (NetworkFault fault)
        {
            throw new NetworkFault(fault.Kind, $"cannot create network {name} on this node: {fault.Message}", fault);
        }
    }

    /// <summary>Deletes entries that are no longer in the table.</summary>
    public void Trim(string nodeId, NetworkTable table)
    {
        if (!_networks.TryGetValue(table.Network.Id, out var links))
        {
            return;
        }

        var wanted = EntriesOf(nodeId, table, links.Link);
        var stale = links.Entries.Where(pair => !wanted.ContainsKey(pair.Key)).ToList();
        Route.Remove([.. stale.Select(pair => pair.Value)]);
        foreach (var (key, _) in stale)
        {
            links.Entries.Remove(key);
        }
    }

    /// <summary>
    /// Adds the forwarding entry of a local container, so that frames to it are never flooded. If the table has the
    /// address on another node, the table is newer and wins: a container joins only after its table lists it.
    /// </summary>
    public void AddLocal(string networkId, PhysicalAddress mac, int portIndex)
    {
        var links = _networks[networkId];
        var entry = new LinkEntry(LinkEntryKind.Port, portIndex, mac, null);
        var key = EntryKey.Of(entry);
        if (links.Entries.GetValueOrDefault(key)?.LinkIndex != links.Link.TunnelIndex)
        {
            Route.Put([entry]);
            links.Entries[key] = entry;
        }

        _localPorts[(networkId, mac)] = portIndex;
    }

    /// <summary>Reverts <see cref="AddLocal"/>. Idempotent.</summary>
    public void RemoveLocal(string networkId, PhysicalAddress mac)
    {
        if (!_localPorts.Remove((networkId, mac), out var portIndex))
        {
            return;
        }

        var entry = new LinkEntry(LinkEntryKind.Port, portIndex, mac, null);
        var key = EntryKey.Of(entry);
        var entries = _networks[networkId].Entries;
        if (entry.Equals(entries.GetValueOrDefault(key)))
        {
            Route.Remove([entry]);
            entries.Remove(key);
        }
    }

    /// <summary>Returns a line for each difference between the kernel's entries and the table.</summary>
    public IEnumerable<string> Faults(string nodeId, NetworkTable table)
    {
        var link = _networks[table.Network.Id].Link;
        var wanted = EntriesOf(nodeId, table, link).Values.ToHashSet();
        var present = Route.Entries([link.TunnelIndex, .. LocalEntriesOf(table.Network.Id).Select(entry => entry.LinkIndex)]).ToHashSet();
        var missing = wanted.Except(present).Select(entry => $"{Text(entry)} is missing");
        var unexpected = present.Except(wanted).Where(entry => entry.Kind == LinkEntryKind.Tunnel);
        return missing.Concat(unexpected.Select(entry => $"{Text(entry)} is unexpected"));

        static string Text(LinkEntry entry)
        {
            var address = entry.Address is null ? "" : $" and {entry.Address}";
            return $"{entry.Kind.ToString().ToLowerInvariant()} entry for {MacAddresses.Text(entry.Mac)}{address}";
        }
    }

    /// <returns>True if it was the last network. Then call <see cref="Leave"/>.</returns>
    public bool Remove(string networkId)
    {
        if (_networks.Remove(networkId, out var links))
        {
            Route.TryDeleteLink(links.Link.TunnelName);
            Route.TryDeleteLink(links.Link.Name);
            sealedPath.Remove(links.Link.Tunnel.Vni);
            ForgetLocalPorts(networkId);
        }

        return _networks.Count == 0;
    }

    /// <summary>Deletes links that belong to no network, as a crash leaves them.</summary>
    public void RemoveStrays()
    {
        sealedPath.LeaveIfUnused();
        if (_namespace is null)
        {
            return;
        }

        var known = _networks.Values.SelectMany(links => new[] { links.Link.Name, links.Link.TunnelName }).ToHashSet();
        foreach (var stray in Route.Links().Where(link => link.Kind is "bridge" or "vxlan" && !known.Contains(link.Name)))
        {
            Route.TryDeleteLink(stray.Name);
        }
    }

    /// <summary>Returns whether both links of a network still exist.</summary>
    public bool IsComplete(OverlayLink link) =>
        Route.FindLink(link.Name)?.Index == link.Index && Route.FindLink(link.TunnelName)?.Index == link.TunnelIndex;

    /// <summary>Opens the namespace of an earlier run, if there is one.</summary>
    public void Adopt()
    {
        if (NetworkNamespace.IsNamespace(_path))
        {
            Enter();
        }
    }

    /// <summary>Deletes the namespace with all links.</summary>
    public void Leave()
    {
        _networks.Clear();
        _localPorts.Clear();
        sealedPath.Leave();
        Dispose();
        NetworkNamespace.Delete(_path);
    }

    public void Dispose()
    {
        _route?.Dispose();
        _namespace?.Dispose();
        (_route, _namespace) = (null, null);
    }

    private static void EnsureFamilies(NetworkTable table, VxlanLink tunnel)
    {
        const int minimumMtu6 = 1280; // RFC 8200, section 5
        if (table.Network.EnableIPv6 && !Socket.OSSupportsIPv6)
        {
            throw new NetworkFault(NetworkFaultKind.Unsupported, "it has IPv6, which is switched off in this node's kernel");
        }

        if (table.Network.EnableIPv6 && tunnel.Mtu < minimumMtu6)
        {
            throw new NetworkFault(
                NetworkFaultKind.Unsupported,
                $"IPv6 needs an MTU of {minimumMtu6}, and this network has {tunnel.Mtu} here: "
                    + "create it without --ipv6, or give the nodes' link a larger MTU"
            );
        }
    }

    private void Enter()
    {
        if (_namespace is not null)
        {
            return;
        }

        _namespace = NetworkNamespace.IsNamespace(_path) ? NetworkNamespace.Open(_path) : NetworkNamespace.Create(_path);
        _route = _namespace.Run(() =>
        {
            // No firewall applies to frames between containers.
            foreach (var family in (ReadOnlySpan<string>)["arp", "ip", "ip6"])
            {
                var setting = $"net/bridge/bridge-nf-call-{family}tables";
                if (Sysctl.Get(setting) is not null)
                {
                    Sysctl.Set(setting, "0");
                }
            }

            if (Sysctl.Get("net/ipv6/conf/default/disable_ipv6") is not null)
            {
                Sysctl.Set("net/ipv6/conf/default/disable_ipv6", "1"); // the links need no addresses of their own
            }

            return new RouteSocket();
        });
    }

    /// <summary>
    /// Returns the network's current links if they match the tunnel, else those of an earlier run, else new ones.
    /// </summary>
    private NetworkLinks EnsureLinks(NetworkTable table, VxlanLink tunnel)
    {
        var networkId = table.Network.Id;
        var present = _networks.GetValueOrDefault(networkId);
        if (present is not null && present.Link.Tunnel == tunnel && IsComplete(present.Link))
        {
            return present;
        }

        var adopted = present is null ? FindLinks(networkId, tunnel) : null;
        var links = adopted ?? new NetworkLinks(Create(table, tunnel), []);
        if (present is not null && present.Link.Index != links.Link.Index)
        {
            ForgetLocalPorts(networkId); // they are on no bridge until they are added to the new one
        }

        return links;
    }

    private void WriteEntries(string nodeId, NetworkTable table, NetworkLinks links)
    {
        foreach (var local in LocalEntriesOf(table.Network.Id))
        {
            links.Entries.TryAdd(EntryKey.Of(local), local); // the kernel keeps them when only the VXLAN link is created again
        }

        var wanted = EntriesOf(nodeId, table, links.Link);
        Route.Put([.. wanted.Where(pair => !pair.Value.Equals(links.Entries.GetValueOrDefault(pair.Key))).Select(pair => pair.Value)]);
        foreach (var (key, entry) in wanted)
        {
            links.Entries[key] = entry;
        }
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

        return new NetworkLinks(new OverlayLink(bridge.Name, bridge.Index, link.Name, link.Index, tunnel), entries);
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

        (table.Keys is null ? hostRoute : sealedPath.Route).AddVxlan(tunnel, Namespace);
        if (table.Network.EnableIPv6)
        {
            Namespace.Run(() =>
            {
                const string generateNone = "1";
                Sysctl.Set($"net/ipv6/conf/{tunnel.Name}/addr_gen_mode", generateNone); // it answers for others and needs no address
                Sysctl.Set($"net/ipv6/conf/{tunnel.Name}/disable_ipv6", "0");
            });
        }

        Route.SetMaster(tunnel.Name, name);
        Route.SetLearning(tunnel.Name, on: false);
        Route.SetMtu(name, tunnel.Mtu);
        Route.SetUp(tunnel.Name);
        Route.SetUp(name);
        Route.SetAlias(tunnel.Name, tunnel.ToString()); // last: a link with an alias is complete
        return new OverlayLink(name, Route.FindLink(name)!.Index, tunnel.Name, Route.FindLink(tunnel.Name)!.Index, tunnel);
    }

    /// <summary>Returns the entries that the table requires, with those of local containers.</summary>
    private Dictionary<EntryKey, LinkEntry> EntriesOf(string nodeId, NetworkTable table, OverlayLink link)
    {
        var entries = new Dictionary<EntryKey, LinkEntry>();
        foreach (var entry in LocalEntriesOf(table.Network.Id).Concat(TunnelEntries.Of(nodeId, table, link.TunnelIndex)))
        {
            entries[EntryKey.Of(entry)] = entry;
        }

        return entries;
    }

    private IEnumerable<LinkEntry> LocalEntriesOf(string networkId) =>
        _localPorts
            .Where(port => port.Key.NetworkId == networkId)
            .Select(port => new LinkEntry(LinkEntryKind.Port, port.Value, port.Key.Mac, null));

    private void ForgetLocalPorts(string networkId)
    {
        foreach (var port in _localPorts.Keys.Where(port => port.NetworkId == networkId).ToList())
        {
            _localPorts.Remove(port);
        }
    }
}

/// <summary>The links of an overlay network on this node.</summary>
/// <param name="Name">Name of the bridge.</param>
internal sealed record OverlayLink(string Name, int Index, string TunnelName, int TunnelIndex, VxlanLink Tunnel);
