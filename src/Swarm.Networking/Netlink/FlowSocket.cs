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
internal sealed class FlowSocket : IDisposable
{
    /// <summary>Maximum number of addresses for which one deletion per address is faster than a listing.</summary>
    private const int MaxFiltered = 16;

    /// <summary>The largest request has one tuple of IPv6 and an identifier.</summary>
    private const int RequestBytes = 256;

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
        var flows = List(unwanted);
        flows.ForEach(Delete);
        return flows.Count;
    }

    /// <summary>Lists the matching flows, except for closed TCP connections.</summary>
    internal List<Flow> List(Predicate<Flow> matches) =>
        _netlink.Dump(
            () => Request(GetFlow, FlagDump, FamilyAny),
            "list flows",
            payload => FlowMessage.Parse(payload) is { } flow && matches(flow) ? flow : null
        );

    /// <summary>Returns the flow of one TCP connection without a listing, or <c>null</c> if the kernel does not track it.</summary>
    internal Flow? Find(IPEndPoint client, IPEndPoint called)
    {
        var isIPv6 = called.AddressFamily == AddressFamily.InterNetworkV6;
        var request = Request(GetFlow, 0, isIPv6 ? FamilyInet6 : FamilyInet)
            .Nest(FlowOriginal | NestedBit)
            .Nest(TupleAddresses | NestedBit)
            .Add(isIPv6 ? TupleSource6 : TupleSource, client.Address.GetAddressBytes())
            .Add(isIPv6 ? TupleDestination6 : TupleDestination, called.Address.GetAddressBytes())
            .End()
            .Nest(TupleProtocol | NestedBit)
            .Add(ProtocolNumber, [(byte)ProtocolType.Tcp])
            .Add(ProtocolSourcePort, [(byte)(client.Port >> 8), (byte)client.Port])
            .Add(ProtocolDestinationPort, [(byte)(called.Port >> 8), (byte)called.Port])
            .End()
            .End();
        return _netlink.Get(request, "look up a flow", FlowMessage.Parse);
    }

    internal void Delete(Flow flow)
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

    private static NetlinkRequest Request(ushort type, ushort flags, byte family)
    {
        var request = new NetlinkRequest(type, flags, NetfilterHeaderBytes, RequestBytes);
        request.Fixed[0] = family;
        return request;
    }
}
