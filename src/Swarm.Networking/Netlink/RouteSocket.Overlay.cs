using System.Buffers.Binary;
using System.Net;
using System.Net.NetworkInformation;
using System.Runtime.InteropServices;
using Swarm.Linux;
using Swarm.Networking.Ipam;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Netlink;

public sealed partial class RouteSocket
{
    private const int SmallRequestBytes = 256;

    /// <summary>
    /// Creates a VXLAN link (ip-link(8)) in <paramref name="ns"/>. Its encapsulated packets use the socket's own
    /// namespace. It does not learn addresses, and answers ARP requests from its neighbour entries.
    /// </summary>
    /// <exception cref="NetlinkException">
    /// <see cref="NetlinkException.AlreadyExists"/> if the identifier is in use on this port.
    /// </exception>
    public void AddVxlan(VxlanLink link, NetworkNamespace ns)
    {
        var request = LinkRequest(NewLink, CreateNew, 0)
            .Add(LinkName, Checked(link.Name))
            .Add(LinkNamespaceFd, (int)ns.Handle.DangerousGetHandle());
        AddMtu(request, link.Mtu).Nest(LinkInfo).Add(InfoKind, "vxlan"u8).Nest(InfoData).Add(VxlanId, link.Vni);
        if (link.Local is { } local)
        {
            request.Add(local.IsIPv6() ? VxlanLocal6 : VxlanLocal, local.GetAddressBytes());
        }

        Span<byte> port = stackalloc byte[2];
        BinaryPrimitives.WriteUInt16BigEndian(port, (ushort)link.Port);
        request.Add(VxlanPort, port).Add(VxlanLearning, [0]).Add(VxlanProxy, [1]);
        _netlink.Change(request.End().End(), $"add vxlan {link.Name} with identifier {link.Vni} at port {link.Port}");
        GC.KeepAlive(ns);
    }

    /// <summary>Sets whether a bridge learns addresses from the frames of a port.</summary>
    public void SetLearning(string name, bool on) => SetPortFlag(name, "learning", BridgePortLearning, on);

    /// <summary>Keeps a bridge from sending frames for unknown addresses to a port.</summary>
    internal void StopFlooding(string name) => SetPortFlag(name, "flooding", BridgePortUnicastFlood, on: false);

    private void SetPortFlag(string name, string what, ushort flag, bool on) =>
        SetLink(name, $"set {what} of bridge port {name}", request =>
            request.Nest(LinkInfo).Add(InfoSlaveKind, "bridge"u8).Nest(InfoSlaveData).Add(flag, [on ? (byte)1 : (byte)0]).End().End()
        );

    /// <summary>Writes entries. They replace others for the same address.</summary>
    public void Put(IReadOnlyList<LinkEntry> entries) =>
        _netlink.ChangeMany(
            [.. entries.Select(entry => EntryRequest(NewNeighbour, FlagCreate | FlagReplace, entry))],
            "write link entries"
        );

    /// <summary>Deletes entries. Missing ones are ignored.</summary>
    public void Remove(IReadOnlyList<LinkEntry> entries) =>
        _netlink.ChangeMany([.. entries.Select(entry => EntryRequest(DeleteNeighbour, 0, entry))], "delete link entries", error =>
            error.IsMissing
        );

    /// <summary>Lists the static entries of links, without those that the kernel learned.</summary>
    public IReadOnlyList<LinkEntry> Entries(params int[] linkIndexes) =>
        [.. EntriesOf(FamilyBridge, linkIndexes), .. EntriesOf(FamilyInet, linkIndexes), .. EntriesOf(FamilyInet6, linkIndexes)];

    private List<LinkEntry> EntriesOf(byte family, int[] linkIndexes)
    {
        return _netlink.Dump(Request, "list link entries", payload => ParseEntry(payload, linkIndexes));

        NetlinkRequest Request()
        {
            var request = new NetlinkRequest(GetNeighbour, FlagDump, NeighbourHeaderBytes, SmallRequestBytes);
            request.Fixed[0] = family;
            return request;
        }
    }

    private static LinkEntry? ParseEntry(ReadOnlySpan<byte> payload, int[] linkIndexes)
    {
        var state = MemoryMarshal.Read<ushort>(payload[8..]);
        var linkIndex = MemoryMarshal.Read<int>(payload[4..]);
        if (!linkIndexes.Contains(linkIndex) || (state & (NeighbourPermanent | NeighbourNoDetection)) == 0)
        {
            return null;
        }

        var kind =
            payload[0] != FamilyBridge ? LinkEntryKind.Neighbour
            : (payload[10] & NeighbourSelf) != 0 ? LinkEntryKind.Tunnel
            : LinkEntryKind.Port;
        if (kind == LinkEntryKind.Port && (state & NeighbourPermanent) != 0)
        {
            return null; // the port's own address
        }

        byte[]? mac = null;
        IPAddress? address = null;
        var attributes = new NetlinkAttributes(payload[NeighbourHeaderBytes..]);
        while (attributes.Next())
        {
            switch (attributes.Type)
            {
                case NeighbourLinkAddress:
                    mac = attributes.Value.ToArray();
                    break;
                case NeighbourDestination:
                    address = new IPAddress(attributes.Value);
                    break;
            }
        }

        var isOfGroup = kind == LinkEntryKind.Tunnel && address is null; // a multicast group that the link listens to
        return mac is null || isOfGroup
            ? null
            : new LinkEntry(kind, linkIndex, new PhysicalAddress(mac), kind == LinkEntryKind.Port ? null : address);
    }

    /// <summary>
    /// Writes routes, and the rules that select their tables (ip-rule(8)). Routes replace others for the same
    /// destination.
    /// </summary>
    public void Put(IReadOnlyList<TableRoute> routes, IReadOnlyList<MarkRule> rules)
    {
        _netlink.ChangeMany([.. routes.Select(route => TableRouteRequest(NewRoute, FlagCreate | FlagReplace, route))], "write routes");
        _netlink.ChangeMany(
            [.. rules.Select(rule => RuleRequest(NewPolicy, FlagCreate | FlagExclusive, rule))],
            "write routing rules",
            error => error.AlreadyExists
        );
    }

    /// <inheritdoc cref="Remove(IReadOnlyList{LinkEntry})"/>
    public void Remove(IReadOnlyList<TableRoute> routes, IReadOnlyList<MarkRule> rules)
    {
        _netlink.ChangeMany([.. rules.Select(rule => RuleRequest(DeletePolicy, 0, rule))], "delete routing rules", error =>
            error.IsMissing
        );
        _netlink.ChangeMany([.. routes.Select(route => TableRouteRequest(RouteConstants.DeleteRoute, 0, route))], "delete routes", error =>
            error.IsMissing
        );
    }

    /// <summary>Returns all routing rules of a family. Fields that a rule lacks are 0.</summary>
    internal List<MarkRule> Rules(bool ipv6) =>
        _netlink.Dump(
            () =>
            {
                var request = new NetlinkRequest(GetPolicy, FlagDump, PolicyHeaderBytes);
                request.Fixed[0] = ipv6 ? FamilyInet6 : FamilyInet;
                return request;
            },
            "list routing rules",
            ParseRule
        );

    /// <summary>Lists the destinations of a table's routes.</summary>
    internal IReadOnlyList<IPAddress> DestinationsIn(int table) =>
        _netlink.Dump(
            () => new NetlinkRequest(GetRoute, FlagDump, RouteHeaderBytes),
            "list routes",
            payload =>
            {
                var (destination, isInTable) = (default(IPAddress), false);
                var attributes = new NetlinkAttributes(payload[RouteHeaderBytes..]);
                while (attributes.Next())
                {
                    destination = attributes.Type == RouteDestination ? new IPAddress(attributes.Value) : destination;
                    isInTable |= attributes.Type == RouteConstants.RouteTable && attributes.Int32 == table;
                }

                return isInTable ? destination : null;
            }
        );

    /// <summary>Moves the route that makes an address local from the kernel's table to another one. Idempotent.</summary>
    internal void MoveLocalRoute(IPAddress address, int linkIndex, int table)
    {
        _netlink.ChangeMany([Request(NewRoute, FlagCreate | FlagReplace, table)], "write a local route");
        _netlink.ChangeMany([Request(RouteConstants.DeleteRoute, 0, RouteTableLocal)], "delete a local route", error => error.IsMissing);

        NetlinkRequest Request(ushort type, int flags, int inTable)
        {
            var request = TableRouteRequest(type, flags, new TableRoute(inTable, new IPNetwork(address, 32), null, linkIndex));
            (request.Fixed[5], request.Fixed[6], request.Fixed[7]) = (PolicyOfKernel, RouteScopeHost, RouteTypeLocal);
            return request;
        }
    }

    private static MarkRule ParseRule(ReadOnlySpan<byte> payload)
    {
        var rule = new MarkRule(payload[0] == FamilyInet6, 0, 0, 0, 0);
        var attributes = new NetlinkAttributes(payload[PolicyHeaderBytes..]);
        while (attributes.Next())
        {
            rule = attributes.Type switch
            {
                PolicyPriority => rule with { Priority = attributes.Int32 },
                PolicyMark => rule with { Mark = attributes.Int32 },
                PolicyMask => rule with { Mask = attributes.Int32 },
                PolicyTable => rule with { Table = attributes.Int32 },
                PolicyProtocol => rule with { IsOfKernel = attributes.Value[0] == PolicyOfKernel },
                _ => rule,
            };
        }

        return rule;
    }

    private static NetlinkRequest EntryRequest(ushort type, int flags, LinkEntry entry)
    {
        var request = new NetlinkRequest(type, (ushort)flags, NeighbourHeaderBytes, SmallRequestBytes);
        var (family, state, where) = entry.Kind switch
        {
            LinkEntryKind.Neighbour => (Family(entry.Address!), NeighbourPermanent, (byte)0),
            LinkEntryKind.Tunnel => (FamilyBridge, (ushort)(NeighbourPermanent | NeighbourNoDetection), NeighbourSelf),
            _ => (FamilyBridge, NeighbourNoDetection, NeighbourMaster), // to a bridge, "permanent" marks its own addresses
        };
        request.Fixed[0] = family;
        MemoryMarshal.Write(request.Fixed[4..], entry.LinkIndex);
        MemoryMarshal.Write(request.Fixed[8..], state);
        request.Fixed[10] = where;
        request.Add(NeighbourLinkAddress, entry.Mac.GetAddressBytes());
        return entry.Address is { } address ? request.Add(NeighbourDestination, address.GetAddressBytes()) : request;
    }

    private static NetlinkRequest TableRouteRequest(ushort type, int flags, TableRoute route)
    {
        var request = new NetlinkRequest(type, (ushort)flags, RouteHeaderBytes, SmallRequestBytes);
        request.Fixed[0] = Family(route.Destination.BaseAddress);
        request.Fixed[1] = (byte)route.Destination.PrefixLength;
        request.Fixed[5] = RouteProtocolStatic;
        request.Fixed[6] = route.Gateway is null ? RouteScopeLink : RouteScopeUniverse;
        request.Fixed[7] = RouteTypeUnicast;
        if (route.Gateway is not null)
        {
            MemoryMarshal.Write(request.Fixed[8..], RouteOnLink);
        }

        if (route.Destination.PrefixLength > 0)
        {
            request.Add(RouteDestination, route.Destination.BaseAddress.GetAddressBytes());
        }

        request.Add(RouteOutputLink, route.LinkIndex).Add(RouteConstants.RouteTable, route.Table);
        return route.Gateway is { } gateway ? request.Add(RouteGateway, gateway.GetAddressBytes()) : request;
    }

    private static NetlinkRequest RuleRequest(ushort type, int flags, MarkRule rule)
    {
        var request = new NetlinkRequest(type, (ushort)flags, PolicyHeaderBytes, SmallRequestBytes);
        request.Fixed[0] = rule.IPv6 ? FamilyInet6 : FamilyInet;
        request.Fixed[7] = PolicyToTable;
        if (rule.IsOfKernel)
        {
            request.Add(PolicyProtocol, [PolicyOfKernel]);
        }

        return request
            .Add(PolicyPriority, rule.Priority)
            .Add(PolicyMark, rule.Mark)
            .Add(PolicyMask, rule.Mask)
            .Add(PolicyTable, rule.Table);
    }
}
