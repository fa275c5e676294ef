using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Swarm.Networking.Ipam;

namespace Swarm.Networking.Floating;

/// <summary>Finds another machine that has an address, whether or not it speaks VRRP with the nodes.</summary>
internal static class AddressProbe
{
    /// <summary>Kernels on one Ethernet segment answer within a millisecond, and a manager waits for up to 16 probes.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(50);

    private const byte Solicitation = 135,
        Advertisement = 136;

    /// <param name="own">The hardware addresses of this node.</param>
    /// <exception cref="IOException">The link cannot be used.</exception>
    internal static bool IsAnswered(IPAddress address, FloatingPlace place, IEnumerable<PhysicalAddress> own, TimeProvider time)
    {
        var (mac, target) = (place.Link.Mac.GetAddressBytes(), address.GetAddressBytes());
        using var socket = address.IsIPv6()
            ? FloatingLink.OpenNeighbourDiscovery(place)
            : RawSocket.ForFrames(place.Link.Index, FloatingLink.Arp);
        if (address.IsIPv6())
        {
            // It goes to the group of all addresses with the same last three bytes (RFC 4861, section 7.2.2).
            var group = new IPAddress([0xff, 2, .. new byte[9], 1, 0xff, .. target[^3..]]);
            socket.Send([Solicitation, .. new byte[7], .. target, 1, 1, .. mac], group);
        }
        else
        {
            // Without a sender's address, it changes no neighbour's table (RFC 5227, section 2.1.1).
            socket.Broadcast([0, 1, 8, 0, 6, 4, 0, 1, .. mac, .. new byte[10], .. target], FloatingLink.Arp);
        }

        Span<byte> buffer = stackalloc byte[64];
        for (var started = time.GetTimestamp(); ; )
        {
            var left = Timeout - time.GetElapsedTime(started);
            socket.Wait(left);
            var isReceived = socket.Receive(buffer, out var packet) is not null;

            // Linux also answers ARP on its other interfaces in the same segment.
            if (
                isReceived
                && ClaimOf(packet, address.AddressFamily).SequenceEqual(target)
                && (address.IsIPv6() || !own.Contains(new PhysicalAddress(packet[8..14].ToArray())))
            )
            {
                return true;
            }

            if (left <= TimeSpan.Zero)
            {
                return false;
            }
        }
    }

    /// <summary>Returns the address that a neighbour advertisement or an ARP reply is about.</summary>
    private static ReadOnlySpan<byte> ClaimOf(ReadOnlySpan<byte> packet, AddressFamily family) =>
        packet switch
        {
            { Length: >= 24 } and [Advertisement, ..] when family == AddressFamily.InterNetworkV6 => packet[8..24],
            { Length: >= 28 } and [0, 1, 8, 0, 6, 4, 0, 2, ..] => packet[14..18],
            _ => [],
        };
}
