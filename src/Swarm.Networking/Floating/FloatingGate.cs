using System.Net;
using Swarm.Networking.Ipam;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Floating;

/// <summary>
/// Holds back new TCP connections to a floating address while it moves. Their clients repeat the SYN after a second, and reach the next
/// holder. The rule acts only while this node has the address. Works in the calling thread's namespace.
/// </summary>
internal static class FloatingGate
{
    private const string Chain = "arrive";
    private const byte Tcp = 6,
        FlagsOffset = 13,
        Syn = 0x02,
        Ack = 0x10;

    /// <summary>Offsets in the headers of IPv4 and IPv6.</summary>
    private const int Destination = 16,
        Destination6 = 24;

    public static void Close(IPAddress address)
    {
        var (family, offset, bytes) = address.IsIPv6() ? (FamilyInet6, Destination6, 16) : (FamilyInet, Destination, 4);
        TableOf(address)
            .Recreate()
            .Chain(Chain, "filter", HookPreRouting, PriorityRaw)
            .Rule(Chain, rule =>
            {
                rule.IsFamily(family).Load(NetworkHeader, offset, bytes).Is(address.GetAddressBytes()).IsToLocalAddress();
                rule.IsProtocol(Tcp).Load(TransportHeader, FlagsOffset, 1).And([Syn | Ack]).Is([Syn]).Drop();
            })
            .Apply($"hold back new connections to {address}");
    }

    public static void Open(IPAddress address) => TableOf(address).DeleteTable().Apply($"admit new connections to {address}");

    private static RuleBatch TableOf(IPAddress address) =>
        new(FamilyInetTables, "swarm_floating_" + Convert.ToHexStringLower(address.GetAddressBytes()));
}
