using System.Net;
using System.Net.NetworkInformation;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Overlay.Sealing;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Manages the bridges and VXLAN links of overlay networks. All are in one namespace of their own, apart from the
/// host's addresses, routes and firewall, and from other daemons. Only the encapsulated packets pass the host.
/// Forwarding entries come from the tables: nothing is flooded or learned. An encrypted network has a link of the
/// <see cref="SealedPath"/> instead, which also takes the entries of a VXLAN link.
/// </summary>
internal sealed partial class OverlayLinks(RouteSocket hostRoute, SealedPath sealedPath, string folder) : IDisposable
{
    private readonly Underlay _underlay = new(hostRoute);
    private readonly string _path = Path.Combine(folder, "netns");
    private readonly Dictionary<string, NetworkLinks> _networks = [];

    /// <summary>Bridge ports of containers on this node, by network and hardware address.</summary>
    private readonly Dictionary<(string NetworkId, PhysicalAddress Mac), int> _localPorts = [];
    private NetworkNamespace? _namespace;
    private RouteSocket? _route;

    /// <summary>Whether the namespace exists.</summary>
    public bool HasNamespace => _namespace is not null;

    /// <summary>The namespace of the bridges.</summary>
    public NetworkNamespace Namespace => _namespace ?? throw new InvalidOperationException("there is no overlay network");

    public RouteSocket Route => _route ?? throw new InvalidOperationException("there is no overlay network");

    private IEnumerable<int> SealedIdentifiers => _networks.Values.Where(links => links.IsSealed).Select(links => links.Link.Tunnel.Vni);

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
            Underlay.EnsureFamilies(table, tunnel);
            if (table.Keys is not null)
            {
                if (!_networks.ContainsKey(table.Network.Id) && SealedIdentifiers.Contains(tunnel.Vni))
                {
                    throw new NetworkFault(NetworkFaultKind.Refused, $"a removed network still has its identifier {tunnel.Vni}");
                }

                sealedPath.Enter(_underlay.SealedEndpointOf(nodeId, table));
            }

            var wasSealed = _networks.GetValueOrDefault(table.Network.Id)?.IsSealed == true;
            var links = EnsureLinks(table, tunnel);
            WriteEntries(nodeId, table, links);
            _networks[table.Network.Id] = links;
            if (wasSealed && !links.IsSealed)
            {
                TrimSealedPath();
            }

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

    /// <summary>Starts the encrypted data path for a trial. <see cref="TrimSealedPath"/> stops it if no network needs it.</summary>
    /// <exception cref="NetworkFault">The path cannot start, or one of the networks would not fit through it.</exception>
    public SealedTrial BeginTrial(string nodeId, NetworkTable nodes, IEnumerable<NetworkTable> networks)
    {
        foreach (var table in networks.Where(table => !table.Network.IsNodeLocal))
        {
            try
            {
                Underlay.EnsureFamilies(table, _underlay.TunnelOf(nodeId, table with { Keys = new NetworkKeys() }));
            }
            catch (NetworkFault fault)
            {
                throw new NetworkFault(fault.Kind, $"network {table.Network.Annotations.Name} would fail: {fault.Message}", fault);
            }
        }

        sealedPath.Enter(_underlay.SealedEndpointOf(nodeId, nodes));
        return sealedPath.Trial;
    }

    /// <summary>Removes the networks from the encrypted data path that are gone or plain.</summary>
    public void TrimSealedPath() => sealedPath.Retain(SealedIdentifiers);

    /// <summary>Deletes entries that are no longer in the table.</summary>
    public void Trim(string nodeId, NetworkTable table)
    {
        if (!_networks.TryGetValue(table.Network.Id, out var links))
        {
            return;
        }

        var wanted = EntriesOf(nodeId, table, links.Link);
        var stale = links.Entries.Where(pair => !wanted.ContainsKey(pair.Key)).ToList();
        Route.Remove(links.OfKernel(stale.Select(pair => pair.Value)));
        foreach (var (key, _) in stale)
        {
            links.Entries.Remove(key);
        }

        if (stale.Count > 0)
        {
            UpdateSealedPath(nodeId, table, links);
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

        // The entries for other nodes end with the daemon's link, and their frames would then reach every container here.
        if (links.IsSealed && Route.FindLink(portIndex) is { } port)
        {
            Route.StopFlooding(port.Name);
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
        var links = _networks[table.Network.Id];
        var link = links.Link;
        var wanted = links.OfKernel(EntriesOf(nodeId, table, link).Values).ToHashSet();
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
            TrimSealedPath();
            ForgetLocalPorts(networkId);
        }

        return _networks.Count == 0;
    }

    /// <summary>Deletes links that belong to no network, as a crash leaves them.</summary>
    public void RemoveStrays()
    {
        TrimSealedPath();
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
        sealedPath.Retain([]);
        Dispose();
        NetworkNamespace.Delete(_path);
    }

    public void Dispose()
    {
        _route?.Dispose();
        _namespace?.Dispose();
        (_route, _namespace) = (null, null);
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

    private void WriteEntries(string nodeId, NetworkTable table, NetworkLinks links)
    {
        foreach (var local in LocalEntriesOf(table.Network.Id))
        {
            links.Entries.TryAdd(EntryKey.Of(local), local); // the kernel keeps them when only the VXLAN link is created again
        }

        var wanted = EntriesOf(nodeId, table, links.Link);
        Route.Put(links.OfKernel(wanted.Values.Where(entry => !entry.Equals(links.Entries.GetValueOrDefault(EntryKey.Of(entry))))));
        foreach (var (key, entry) in wanted)
        {
            links.Entries[key] = entry;
        }

        UpdateSealedPath(nodeId, table, links);
    }

    private void UpdateSealedPath(string nodeId, NetworkTable table, NetworkLinks links)
    {
        if (table.Keys is not null)
        {
            sealedPath.Put(new SealedNetwork(nodeId, table, SealedPath.PortOf(table), links.Entries.Values));
        }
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
