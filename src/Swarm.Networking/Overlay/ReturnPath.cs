using System.Buffers.Binary;
using System.Net;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;
using Swarm.Networking.Sandboxes;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Routes a container's replies back to the node whose published port the client used. The container sees the client's
/// own address, so its default route would send them elsewhere. Each connection is marked by the hardware address of
/// the node that forwarded it, and its replies are routed by that mark. A client may use one source port to reach two
/// nodes, so the connections of each node have their own conntrack zone, and the kernel gives the second one another
/// port here. Works in the calling thread's namespace.
/// </summary>
internal static class ReturnPath
{
    private const string Table = "swarm_ingress",
        Nodes = "nodes",
        Arrive = "arrive",
        Depart = "depart",
        Translate = "translate",
        Separate = "separate";
    private const int Mark = 0x53000000,
        MarkMask = unchecked((int)0xff000000),
        NodeMask = 0x00ffffff,
        RoutePriority = 900,
        SourceOffset = 6,
        MacBytes = 6;

    /// <summary>Offsets in the headers of IPv4 and IPv6.</summary>
    private const int SourceAddress = 12,
        SourceAddress6 = 8;
    private const byte Udp = 17;

    /// <summary>Replaces all rules and routes.</summary>
    /// <param name="endpoint">The container's endpoint on the ingress network.</param>
    /// <param name="gatewayAddresses">
    /// The container's own addresses on its default routes. A UDP server that is bound to no address answers from them.
    /// </param>
    public static void Create(BridgeEndpoint endpoint, IReadOnlyList<IPAddress> gatewayAddresses, NetworkTable table)
    {
        using var inside = new RouteSocket();
        var back = Routes(inside, endpoint.LinkName, table);

        // The kernel's reverse path check must use the mark, too.
        Sysctl.Set($"net/ipv4/conf/{endpoint.LinkName}/src_valid_mark", "1");

        // TCP routes the SYN-ACK before the rules mark it. Without this setting, that would need another default route
        // of the same family.
        Sysctl.Set("net/ipv4/tcp_fwmark_accept", "1");

        // Before Linux 6.7, a packet whose source port was translated keeps the socket that was looked up early, by its former port.
        if (Environment.OSVersion.Version < new Version(6, 7))
        {
            Sysctl.Set("net/ipv4/ip_early_demux", "0");
        }

        // Rules of an earlier version had no zones, and their open connections would be lost if we added some.
        var separates = SetCount.Of(Table, Nodes) is null || SetCount.Of(Table, Separate) is not null;
        Whole(endpoint.LinkName, gatewayAddresses, table, separates).Apply("set up the return path of published ports");
        inside.Put(back.Routes, back.Rules);
        inside.Put(Neighbours(back.Routes, table));
    }

    /// <summary>Returns whether <see cref="Change"/> has something to do.</summary>
    public static bool Differs(NetworkTable before, NetworkTable after) =>
        !ReferenceEquals(before.Peers, after.Peers) && !Elements(before).ToHashSet(new ByBytes()).SetEquals(Elements(after));

    /// <summary>Updates rules and routes for nodes that joined, left or changed their address.</summary>
    public static void Change(BridgeEndpoint endpoint, NetworkTable before, NetworkTable after)
    {
        var (old, current) = (Elements(before).ToHashSet(new ByBytes()), Elements(after).ToHashSet(new ByBytes()));
        if (old.SetEquals(current))
        {
            return;
        }

        using var inside = new RouteSocket();
        var (stale, back) = (Routes(inside, endpoint.LinkName, before), Routes(inside, endpoint.LinkName, after));
        inside.Put(back.Routes, back.Rules);
        inside.Put(Neighbours(back.Routes, after));
        new RuleBatch(FamilyInetTables, Table)
            .Delete(Nodes, old.Except(current, new ByBytes()).Select(element => element with { Value = null }))
            .Add(Nodes, current.Except(old, new ByBytes()))
            .Apply("update the return path of published ports");
        inside.Remove([.. stale.Routes.Except(back.Routes)], [.. stale.Rules.Except(back.Rules)]);
    }

    private static RuleBatch Whole(string link, IReadOnlyList<IPAddress> gatewayAddresses, NetworkTable table, bool separates)
    {
        var batch = new RuleBatch(FamilyInetTables, Table)
            .Recreate()
            .Set(Nodes, new SetShape(SetShape.LinkAddress, MacBytes, SetValue.Bytes, SetShape.Mark, sizeof(int)), 1)
            .Chain(Arrive, "filter", HookPreRouting, PriorityMangle)
            .Chain(Depart, "route", HookLocalOut, PriorityMangle)
            .Chain(Translate, "nat", HookPreRouting, PriorityNatDestination)
            .Rule(Arrive, rule => rule.IsFromLink(link).IsNew().Load(LinkHeader, SourceOffset, MacBytes).Map(Nodes).SetTrackMark())
            .Rule(Arrive, rule => IsMarked(rule.IsFromLink(link)).Track(TrackMark).SetMark())
            .Rule(Depart, rule => IsMarked(rule).Track(TrackMark).SetMark());
        if (separates)
        {
            batch
                .Set(Separate, new SetShape(SetShape.LinkAddress, MacBytes), 2) // its existence tells later versions that there are zones
                .Chain(Separate, "filter", HookPreRouting, PriorityRaw)
                .Rule(Separate, rule =>
                    rule.IsFromLink(link).Load(LinkHeader, SourceOffset, MacBytes).Map(Nodes).SetZoneOfOriginalDirection()
                );
        }

        var subnets = table.Network.Pools.Select(pool => IPNetwork.Parse(pool.Subnet)).ToList();
        foreach (var address in gatewayAddresses)
        {
            // A UDP socket that is bound to no address answers from the address of its default route, so requests are
            // translated to it. That is not so for a masqueraded client, which has a node's address on this very link.
            var (family, source) = address.IsIPv6() ? (FamilyInet6, SourceAddress6) : (FamilyInet, SourceAddress);
            batch.Rule(Translate, rule =>
            {
                IsMarked(rule.IsFromLink(link)).IsProtocol(Udp).IsFamily(family);
                foreach (var subnet in subnets.Where(subnet => subnet.IsIPv6() == address.IsIPv6()))
                {
                    rule.IsInSubnet(source, subnet, not: true);
                }

                rule.Immediate(address.GetAddressBytes()).TranslateAddress(family);
            });
        }

        return batch.Add(Nodes, Elements(table));
    }

    /// <summary>Matches the connections that a node has forwarded or opened. They are marked at priority mangle.</summary>
    public static RuleExpressions IsMarked(RuleExpressions rule, bool not = false) =>
        rule.Track(TrackMark).And(BitConverter.GetBytes(MarkMask)).Is(BitConverter.GetBytes(Mark), not);

    private static IEnumerable<SetElement> Elements(NetworkTable table) =>
        table
            .Peers.Values.Where(peer => peer.Addresses.Length > 0)
            .Select(peer => new SetElement(
                MacAddresses.Of(IpAddresses.ParseCidr(peer.Addresses[0])).GetAddressBytes(),
                BitConverter.GetBytes(MarkOf(peer))
            ));

    /// <summary>
    /// Derives a mark from the node's first address on the network, whose last 24 bits are unique there.
    /// </summary>
    private static int MarkOf(NetworkPeer peer) =>
        Mark
        | (
            BinaryPrimitives.ReadInt32BigEndian(IpAddresses.ParseCidr(peer.Addresses[0]).GetAddressBytes().AsSpan()[^sizeof(int)..])
            & NodeMask
        );

    private static (List<TableRoute> Routes, List<MarkRule> Rules) Routes(RouteSocket inside, string link, NetworkTable table)
    {
        var index = inside.FindLink(link)?.Index ?? throw new IOException($"link {link} of a container is gone");
        var routes = new List<TableRoute>();
        var rules = new List<MarkRule>();
        foreach (var peer in table.Peers.Values)
        {
            foreach (var node in peer.Addresses.Select(IpAddresses.ParseCidr))
            {
                var everywhere = new IPNetwork(node.IsIPv6() ? IPAddress.IPv6Any : IPAddress.Any, 0);
                routes.Add(new TableRoute(MarkOf(peer), everywhere, node, index));
                rules.Add(new MarkRule(node.IsIPv6(), RoutePriority, MarkOf(peer), -1, MarkOf(peer)));
            }
        }

        return (routes, rules);
    }

    /// <summary>
    /// On an encrypted network only the daemon answers ARP, but a task must reply through its own node also while that is stopped. An
    /// entry never becomes wrong, because an IPv4 address always has the same hardware address.
    /// </summary>
    private static List<LinkEntry> Neighbours(List<TableRoute> routes, NetworkTable table) =>
        [
            .. routes
                .Where(route => table.Keys is not null && !route.Gateway!.IsIPv6())
                .Select(route => new LinkEntry(LinkEntryKind.Neighbour, route.LinkIndex, MacAddresses.Of(route.Gateway!), route.Gateway)),
        ];

    /// <summary>Compares elements by their bytes.</summary>
    private sealed class ByBytes : IEqualityComparer<SetElement>
    {
        public bool Equals(SetElement one, SetElement other) =>
            one.Key.AsSpan().SequenceEqual(other.Key) && one.Value.AsSpan().SequenceEqual(other.Value);

        public int GetHashCode(SetElement element) => element.Key.Aggregate(0, HashCode.Combine);
    }
}
