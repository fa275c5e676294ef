using System.Net;
using System.Net.NetworkInformation;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Ports;
using Targets = System.Collections.Generic.Dictionary<Swarm.Networking.Overlay.IngressPort, Swarm.Networking.Overlay.IngressTarget>;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Publishes ports of services on this node. A veth connects the host to the ingress network's bridge, and rules send
/// the published ports there. These packets have a mark and a routing table of their own, so that the host may use the
/// same addresses for something else. Owned by one loop.
/// </summary>
internal sealed partial class Ingress(
    NetworkNamespace host,
    RouteSocket route,
    HostRules hostRules,
    PortClaims claims,
    FlowSweeper flows,
    OverlayLinks overlays,
    string bridge,
    ConditionBoard conditions,
    ILogger logger
)
{
    private const string GateOwner = "services";

    private static readonly Condition RoutesRemoved = Condition.Warning(
        "routes",
        "",
        "another program removed the routes of published ports, and they were restored",
        "tell it to leave foreign routes alone; for systemd-networkd, set ManageForeignRoutes=no"
    );

    private readonly string _link = LinkOf(bridge);
    private readonly IngressRules _rules = new(bridge, LinkOf(bridge));
    private readonly IngressRouting _routing = new(route, new IngressRules(bridge, LinkOf(bridge)));
    private readonly HashSet<IngressPort> _claimed = [];
    private readonly HashSet<IngressPort> _refused = [];
    private HashSet<IPAddress> _avoided = [];
    private State? _applied;

    /// <summary>The table of the last <see cref="Apply"/>, if that published all its ports.</summary>
    private (string NodeId, NetworkTable Table)? _complete;
    private (string NetworkId, PhysicalAddress Mac)? _local;

    private sealed record State(
        OverlayLink Link,
        IReadOnlyList<IPNetwork> LocalSubnets,
        HashSet<IPAddress> Endpoints,
        IReadOnlyList<IPAddress> Own,
        Targets Ports
    );

    /// <summary>Whether other programs had some of the ports at the last <see cref="Apply"/>.</summary>
    public bool HasRefusedPorts => _refused.Count > 0;

    /// <summary>Publishes the ports listed in the ingress network's table, and withdraws all others.</summary>
    /// <param name="localSubnets">
    /// Subnets of this node's own networks. Other nodes have no route to them, so clients there are masqueraded.
    /// </param>
    public void Apply(string nodeId, NetworkTable table, IReadOnlyList<IPNetwork> localSubnets)
    {
        var own = IngressPorts.Own(nodeId, table);
        if (own.Count == 0)
        {
            Remove();
            return;
        }

        var overlay = overlays.Find(table.Network.Id)!;
        if (!IsLinkComplete(overlay, own))
        {
            DeleteLink();
            CreateLink(overlay, own);
            _applied = null;
        }
        else if (route.FindLink(_link)!.Mtu != overlay.Tunnel.Mtu)
        {
            // A new link would end the connections of the proxy and of this node's own clients.
            route.SetMtu(_link, overlay.Tunnel.Mtu);
            overlays.Route.SetMtu(_link, overlay.Tunnel.Mtu);
            _applied = null;
        }

        _local = (table.Network.Id, MacAddresses.Of(own[0]));
        overlays.AddLocal(table.Network.Id, MacAddresses.Of(own[0]), overlays.Route.FindLink(_link)!.Index);

        var endpoints = table.Endpoints.Values.SelectMany(TableServices.Addresses).ToHashSet();
        var (replaced, ports) = ClaimChanged(nodeId, table);
        var index = route.FindLink(_link)!.Index;
        var isFirst = _applied is null;

        // The kernel still has the entries of an earlier run.
        var known = _applied?.Endpoints ?? [.. route.Entries(index).Select(entry => entry.Address).OfType<IPAddress>()];
        var added = isFirst ? endpoints : [.. endpoints.Except(known)];
        route.Put([
            .. table
                .Endpoints.Values.Where(endpoint => TableServices.Addresses(endpoint).Any(added.Contains))
                .SelectMany(endpoint => NeighboursOf(endpoint, index)),
        ]);
        route.Put([.. added.Select(address => RouteTo(address, index))], []);
        if (isFirst)
        {
            _routing.PutRules();
            _routing.Hide(own, index);
        }

        UpdateRules(new State(overlay, localSubnets, endpoints, own, _applied?.Ports ?? []), replaced, ports);
        var gone = known.Except(endpoints).ToList();
        route.Remove([.. gone.Select(address => RouteTo(address, index))], []);
        route.Remove([.. gone.Select(address => new LinkEntry(LinkEntryKind.Neighbour, index, MacAddresses.Of(address), address))]);
        flows.QueueGone(isFirst ? gone : []); // later ones are found in the tables, and their clients are reset
        var avoided = TableServices.Avoided(table);
        flows.QueueAvoided(avoided.Except(_avoided));
        _avoided = avoided;
        _complete = HasRefusedPorts ? null : (nodeId, table);
    }

    /// <summary>
    /// Withdraws all ports, also those of an earlier run. The link is deleted last: while it exists, there may be
    /// something to remove. Another program may have deleted only the link, so the rules are checked, too.
    /// </summary>
    public void Remove()
    {
        var hadRules = hostRules.Tables.Exists(_rules.Table);
        hostRules.Tables.Delete(_rules.Table);
        hostRules.Gate.Set(GateOwner, []);
        if (_applied is null && route.FindLink(_link) is null && !hadRules)
        {
            return;
        }

        Release(_claimed.ToList());
        _refused.Clear();
        conditions.Replace("ports", []);
        _routing.RemoveRules();
        DeleteLink();
        _applied = null;
    }

    /// <summary>Tells the gate the ports of an earlier run, which are still published.</summary>
    public void Adopt(string nodeId, NetworkTable table) =>
        hostRules.Gate.Add(GateOwner, IngressPorts.Guarded(IngressPorts.Of(nodeId, table, table.Services.Keys)));

    /// <summary>Restores rules that another program removed.</summary>
    /// <returns>True if the veth is missing. Only <see cref="Apply"/> creates it again.</returns>
    public bool Repair()
    {
        if (_applied is null)
        {
            return false;
        }

        if (hostRules.Tables.IsDamaged(_rules.Table))
        {
            Reload(_applied);
        }

        _routing.PutRules();
        return route.FindLink(_link) is null;
    }

    /// <summary>Returns whether routes were removed, or the link was taken down. The next <see cref="Apply"/> writes all.</summary>
    public bool ForgetLostRoutes()
    {
        if (_applied is null)
        {
            return false;
        }

        var wanted = _applied.Endpoints.Concat(_applied.Own.Where(address => !address.IsIPv6()));
        if (route.FindLink(_link) is { IsUp: true } && !wanted.Except(route.DestinationsIn(_rules.RoutingTable)).Any())
        {
            return false;
        }

        conditions.RaiseIncident(RoutesRemoved);
        _applied = null;
        return true;
    }

    /// <inheritdoc cref="IngressRouting.PutRules"/>
    public void KeepRouting()
    {
        if (_applied is not null)
        {
            _routing.PutRules();
        }
    }

    private bool IsLinkComplete(OverlayLink overlay, IReadOnlyList<IPAddress> own) =>
        route.FindLink(_link) is { IsUp: true } outer
        && outer.Mac.Equals(MacAddresses.Of(own[0]))
        && overlays.Route.FindLink(_link)?.MasterIndex == overlay.Index
        && route
            .Addresses()
            .Where(address => address.LinkIndex == outer.Index && !address.Address.IsIPv6LinkLocal)
            .Select(address => address.Address)
            .ToHashSet()
            .SetEquals(own);

    private void DeleteLink()
    {
        if (_local is { } local)
        {
            overlays.RemoveLocal(local.NetworkId, local.Mac);
            _local = null;
        }

        route.TryDeleteLink(_link);
    }

    private void CreateLink(OverlayLink overlay, IReadOnlyList<IPAddress> own)
    {
        overlays.Route.AddVeth(new VethPair(_link, overlay.Index, overlay.Tunnel.Mtu, _link, MacAddresses.Of(own[0])), host);
        host.Run(() =>
        {
            Sysctl.Set($"net/ipv4/conf/{_link}/route_localnet", "1");
            Sysctl.Set($"net/ipv4/conf/{_link}/src_valid_mark", "1");
            if (own.Any(address => address.IsIPv6()))
            {
                Sysctl.Set($"net/ipv6/conf/{_link}/disable_ipv6", "0");
                Sysctl.Set($"net/ipv6/conf/{_link}/accept_ra", "0");
                Sysctl.Set($"net/ipv6/conf/{_link}/accept_dad", "0");
            }
        });
        route.SetUp(_link);
        foreach (var address in own)
        {
            hostRules.Forwarding.TurnOn(address.IsIPv6());
            route.AddAddress(_link, address, IpAddresses.Bits(address.AddressFamily)); // a full prefix adds no route to the host
        }
    }

    /// <summary>Returns the former and the new ports of the services that have changed, or of all if that is not known.</summary>
    private (Targets Replaced, Targets Claimed) ClaimChanged(string nodeId, NetworkTable table)
    {
        (var complete, _complete) = (_complete, null);
        if (_applied is null || complete?.NodeId != nodeId)
        {
            return (new Targets(_applied?.Ports ?? []), Claim(IngressPorts.Of(nodeId, table, table.Services.Keys), _claimed));
        }

        var changed = TableDifference.ServicesOf(complete.Value.Table, table);
        var replaced = IngressPorts.Of(nodeId, complete.Value.Table, changed);
        return (replaced, Claim(IngressPorts.Of(nodeId, table, changed), replaced.Keys));
    }

    /// <summary>
    /// Claims the ports on the host, so that no other program can listen there and be cut off. A port that is taken is
    /// published by the other nodes only.
    /// </summary>
    /// <returns>The claimed ports.</returns>
    private Targets Claim(Targets wanted, IEnumerable<IngressPort> former)
    {
        Release(former.Where(port => !wanted.ContainsKey(port)).ToList());
        _refused.IntersectWith(wanted.Keys);
        List<Condition> taken = [];
        foreach (var (port, target) in wanted)
        {
            try
            {
                if (!_claimed.Contains(port))
                {
                    var at = port.IPv6 ? IPAddress.IPv6Any : IPAddress.Any;
                    claims.Claim(
                        ClaimOf(port),
                        new PortDestination(IPAddress.Any, IPAddress.IPv6Any),
                        null,
                        [new PortMapping(port.Protocol, target.Port, at, port.Number)]
                    );
                }

                _claimed.Add(port);
                _refused.Remove(port);
            }
            catch (NetworkFault fault)
            {
                if (_refused.Add(port))
                {
                    LogPortTaken(logger, port.Number, port.Protocol, fault.Message);
                }

                var name = $"{port.Number}/{port.Protocol}";
                var remedy = $"stop the program that has it; ss -lnp sport {port.Number} names it";
                taken.Add(Condition.Failure("ports", name, $"service port {name} is not published on this node: {fault.Message}", remedy));
            }
        }

        conditions.Replace("ports", taken);
        return wanted.Where(pair => _claimed.Contains(pair.Key)).ToDictionary();
    }

    private void Release(List<IngressPort> ports)
    {
        foreach (var port in ports)
        {
            claims.Release(ClaimOf(port));
            _claimed.Remove(port);
        }
    }

    /// <param name="now">Still has the former ports.</param>
    private void UpdateRules(State now, Targets replaced, Targets ports)
    {
        var before = _applied;
        _applied = null; // until the change succeeds
        foreach (var port in replaced.Keys)
        {
            now.Ports.Remove(port);
        }

        foreach (var (port, target) in ports)
        {
            now.Ports[port] = target;
        }

        hostRules.Gate.Add(GateOwner, IngressPorts.Guarded(ports));
        var hasOtherLimits = IngressRules.DifferInLimits(replaced, ports);
        if (before is null || !before.LocalSubnets.SequenceEqual(now.LocalSubnets) || hasOtherLimits)
        {
            Reload(now);
        }
        else if (_rules.Change(replaced, ports) is { IsEmpty: false } change)
        {
            try
            {
                hostRules.Tables.Change(change, "change published ports");
            }
            catch (NetlinkException error)
            {
                LogReloading(logger, error.Message);
                Reload(now);
            }
        }

        _applied = now;
        hostRules.Gate.Set(GateOwner, IngressPorts.Guarded(now.Ports));
        flows.QueuePublished(
            IngressPorts.Forwards(ports.Where(pair => replaced.GetValueOrDefault(pair.Key) is not { Backends.Length: > 0 }))
        );
        foreach (var (port, target) in ports.Where(pair => hasOtherLimits && pair.Value.Clients is not null))
        {
            flows.QueueRefused(port.Protocol, port.Number, target.AllowedClients);
        }
    }

    private void Reload(State now)
    {
        hostRules.Tables.Replace(_rules.Whole(now.Ports, now.Link.Tunnel.Mtu, now.LocalSubnets), "write the rules of published ports");
        host.Run(HalfClosed.KeepLonger);
    }

    private TableRoute RouteTo(IPAddress address, int index) =>
        new(_rules.RoutingTable, new IPNetwork(address, IpAddresses.Bits(address.AddressFamily)), null, index);

    private static IEnumerable<LinkEntry> NeighboursOf(NetworkEndpoint endpoint, int index)
    {
        var addresses = TableServices.Addresses(endpoint).ToList();
        return addresses.Select(address => new LinkEntry(LinkEntryKind.Neighbour, index, MacAddresses.Of(addresses[0]), address));
    }

    public static string LinkOf(string bridge) => NodeLinks.IngressPrefix + Identifiers.Derive(bridge, "ingress")[..12];

    private static string ClaimOf(IngressPort port) => $"ingress {port.Protocol} {port.Number} {(port.IPv6 ? 6 : 4)}";

    [LoggerMessage(7121, LogLevel.Warning, "Service port {Port}/{Protocol} is not published on this node: {Reason}")]
    private static partial void LogPortTaken(ILogger logger, int port, string protocol, string reason);

    [LoggerMessage(7123, LogLevel.Warning, "Reloading all firewall rules of published service ports: {Reason}")]
    private static partial void LogReloading(ILogger logger, string reason);
}
