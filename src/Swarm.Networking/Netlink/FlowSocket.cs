using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Netlink;

/// <summary>
/// Lists and deletes entries of the kernel's connection tracking (nfnetlink_conntrack). All namespaces share one table,
/// and a listing walks all of it, which takes 10 ms and more even for few entries. Callers should therefore combine
/// their requests. Not thread-safe.
/// </summary>
public sealed class FlowSocket : IDisposable
{
    /// <summary>Maximum number of addresses for which one deletion per address is faster than a listing.</summary>
    private const int MaxFiltered = 16;

    private readonly NetlinkSocket _netlink = new(NetlinkNetfilter);

    public static FlowSocket In(NetworkNamespace ns) => ns.Run(static () => new FlowSocket());

    public void Dispose() => _netlink.Dispose();

    /// <summary>Returns the number of flows, without a listing.</summary>
    public int Count() => _netlink.Get(Request(GetFlowStatistics, 0, FamilyAny), "count flows", payload =>
        {
            var attributes = new NetlinkAttributes(payload[NetfilterHeaderBytes..]);
            while (attributes.Next())
            {
                if (attributes.Type == FlowEntries)
                {
                    return (object)BinaryPrimitives.ReadInt32BigEndian(attributes.Value);
                }
            }

            return null;
        }) is int count ? count : 0;

    /// <summary>
    /// Deletes all flows whose replies come from one of the addresses, so that the current rules apply to their next
    /// packets.
    /// </summary>
    public void DeleteAnsweredBy(IReadOnlySet<IPAddress> addresses)
    {
        if (addresses.Count > MaxFiltered || !addresses.All(TryDeleteAnsweredBy))
        {
            Delete(flow => addresses.Contains(flow.AnsweredBy));
        }
    }

    /// <summary>
    /// Deletes the flows to these addresses that another server can take over. Otherwise a repeated SYN would follow the first one.
    /// </summary>
    internal void DeleteUnconnected(IReadOnlySet<IPAddress> addresses)
    {
        if (addresses.Count > 0)
        {
            Delete(flow => !flow.IsConnected && addresses.Contains(flow.AnsweredBy));
        }
    }

    /// <returns>False if the kernel cannot filter this deletion, as none before 6.12 can.</returns>
    private bool TryDeleteAnsweredBy(IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetworkV6)
        {
            // Many kernels invert the comparison of IPv6 addresses (ctnetlink_filter_match_tuple), and would delete all other flows.
            return false;
        }

        var request = Request(DeleteFlow, FlagAck, FamilyInet)
            .Nest(FlowReply | NestedBit)
            .Nest(TupleAddresses | NestedBit)
            .Add(TupleSource, address.GetAddressBytes())
            .End()
            .End()
            .Nest(FlowFilter | NestedBit)
            .Add(FilterReply, FilterSource)
            .End();
        try
        {
            _netlink.Change(request, "delete flows");
            return true;
        }
        catch (NetlinkException error) when (error.IsInvalid)
        {
            return false;
        }
    }

    /// <summary>
    /// Deletes all matching flows, so that the current rules apply to their next packets. Closed TCP connections are
    /// left alone: if the client reuses the port, the new flow may get the identifier of the old one, which the kernel
    /// derives from its memory address, and would be deleted in its place.
    /// </summary>
    /// <returns>The number of deleted flows.</returns>
    public int Delete(Predicate<Flow> unwanted)
    {
        var flows = _netlink.Dump(
            () => Request(GetFlow, FlagDump, FamilyAny),
            "list flows",
            payload => Parse(payload) is { } flow && unwanted(flow) ? flow : null
        );
        foreach (var flow in flows)
        {
            try
            {
                _netlink.Change(
                    Request(DeleteFlow, FlagAck, flow.AnsweredBy.AddressFamily == AddressFamily.InterNetworkV6 ? FamilyInet6 : FamilyInet)
                        .Add(FlowOriginal | NestedBit, flow.Tuple)
                        .Add(FlowId, flow.Id),
                    "delete a flow"
                );
            }
            catch (NetlinkException error) when (error.IsMissing)
            {
                // The flow has ended in between.
            }
        }

        return flows.Count;
    }

    private static Flow? Parse(ReadOnlySpan<byte> payload)
    {
        byte[] tuple = [],
            id = [];
        byte? tcpState = null;
        var original = default(Tuple);
        var reply = default(Tuple);
        var attributes = new NetlinkAttributes(payload[NetfilterHeaderBytes..]);
        while (attributes.Next())
        {
            switch (attributes.Type)
            {
                case FlowOriginal:
                    tuple = attributes.Value.ToArray();
                    original = ParseTuple(attributes.Value);
                    break;
                case FlowReply:
                    reply = ParseTuple(attributes.Value);
                    break;
                case FlowProtocol:
                    tcpState = TcpStateOf(attributes.Value);
                    break;
                case FlowId:
                    id = attributes.Value.ToArray();
                    break;
            }
        }

        return tcpState != TcpTimeWait && reply.Source is { } answeredBy
            ? new Flow(original.Protocol, original.DestinationPort, answeredBy, tuple, id) { IsConnected = tcpState > TcpSynSent }
            : null;
    }

    private static byte? TcpStateOf(ReadOnlySpan<byte> bytes)
    {
        var protocols = new NetlinkAttributes(bytes);
        while (protocols.Next())
        {
            var fields = new NetlinkAttributes(protocols.Value);
            while (protocols.Type == FlowTcp && fields.Next())
            {
                if (fields.Type == FlowTcpState)
                {
                    return fields.Value[0];
                }
            }
        }

        return null;
    }

    private readonly record struct Tuple(IPAddress? Source, ProtocolType Protocol, int DestinationPort);

    private static Tuple ParseTuple(ReadOnlySpan<byte> bytes)
    {
        var tuple = default(Tuple);
        var parts = new NetlinkAttributes(bytes);
        while (parts.Next())
        {
            var fields = new NetlinkAttributes(parts.Value);
            while (fields.Next())
            {
                tuple = (parts.Type, fields.Type) switch
                {
                    (TupleAddresses, TupleSource or TupleSource6) => tuple with { Source = new IPAddress(fields.Value) },
                    (TupleProtocol, ProtocolNumber) => tuple with { Protocol = (ProtocolType)fields.Value[0] },
                    (TupleProtocol, ProtocolDestinationPort) => tuple with
                    {
                        DestinationPort = BinaryPrimitives.ReadUInt16BigEndian(fields.Value),
                    },
                    _ => tuple,
                };
            }
        }

        return tuple;
    }

    private static NetlinkRequest Request(ushort type, ushort flags, byte family)
    {
        var request = new NetlinkRequest(type, flags, NetfilterHeaderBytes);
        request.Fixed[0] = family;
        return request;
    }
}

/// <summary>A connection as the kernel tracks it.</summary>
/// <param name="Port">The port that the client sends to; 0 for protocols without ports.</param>
/// <param name="AnsweredBy">The address that receives the client's packets after translation.</param>
public sealed record Flow(ProtocolType Protocol, int Port, IPAddress AnsweredBy, byte[] Tuple, byte[] Id)
{
    /// <summary>Whether it is a TCP connection that the server has answered, and that therefore cannot move to another.</summary>
    internal bool IsConnected { get; init; }
}
