using System.Buffers.Binary;
using static Swarm.Networking.Overlay.Frames.Headers;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>
/// The format of sealed datagrams, in big-endian order:
/// <code>
///  0  version, 1
///  1  VXLAN identifier of the network, 3 bytes
///  4  number of the key, its low 32 bits
///  8  session: its start in milliseconds since 1970 (8 bytes), 8 random bytes
/// 24  number of the datagram in its session, from 1
/// 32  an IP packet, encrypted by AES-256-GCM
///     tag, 16 bytes; the first 32 bytes are its associated data
/// </code>
/// The IP packet carries VXLAN (RFC 7348) between the underlay addresses of two nodes. Each session derives its own key
/// from the network's (<see cref="SessionCipher"/>), so that no datagram number is used twice with one key, even after
/// a restart.
/// </summary>
internal static class SealedFormat
{
    public const byte Version = 1;
    public const int HeaderBytes = 32,
        TagBytes = PacketCipher.TagBytes,
        SessionAt = 8,
        SessionBytes = 16,
        CounterAt = 24;

    /// <summary>Bytes that sealing adds to an IP packet, without the outer IP and UDP headers.</summary>
    public const int Overhead = HeaderBytes + TagBytes;

    /// <summary>The most bytes that a datagram adds to an Ethernet frame.</summary>
    public const int MaxFrameOverhead = Overhead + IPv6Bytes + UdpBytes + VxlanBytes;

    private const int UdpLengthAt = 4,
        UdpChecksumAt = 6,
        UdpBytes = 8,
        VxlanIdAt = UdpBytes + 4,
        VxlanBytes = 8;
    private const byte Udp = 17;
    private const uint VxlanHasId = 0x0800_0000;

    public static int Vni(ReadOnlySpan<byte> datagram) => (datagram[1] << 16) | (datagram[2] << 8) | datagram[3];

    public static uint Key(ReadOnlySpan<byte> datagram) => BinaryPrimitives.ReadUInt32BigEndian(datagram[4..]);

    public static UInt128 Session(ReadOnlySpan<byte> datagram) => BinaryPrimitives.ReadUInt128BigEndian(datagram[SessionAt..]);

    public static ulong Counter(ReadOnlySpan<byte> datagram) => BinaryPrimitives.ReadUInt64BigEndian(datagram[CounterAt..]);

    public static void Write(Span<byte> header, int vni, long key, UInt128 session)
    {
        BinaryPrimitives.WriteUInt32BigEndian(header, (uint)((Version << 24) | vni));
        BinaryPrimitives.WriteUInt32BigEndian(header[4..], unchecked((uint)key));
        BinaryPrimitives.WriteUInt128BigEndian(header[SessionAt..], session);
    }

    /// <summary>Returns the start of a session in milliseconds since 1970.</summary>
    public static ulong StartOf(UInt128 session) => (ulong)(session >> 64);

    /// <summary>Returns where the Ethernet frame starts in a packet.</summary>
    public static int FrameAt(bool isIPv6) => (isIPv6 ? IPv6Bytes : IPv4Bytes) + UdpBytes + VxlanBytes;

    /// <summary>Writes the IP, UDP and VXLAN headers of a packet, whose frame is in place.</summary>
    /// <param name="port">UDP port of VXLAN.</param>
    public static void Encapsulate(Span<byte> packet, VxlanPacket route, bool isIPv6, int port)
    {
        if (isIPv6)
        {
            BinaryPrimitives.WriteUInt128BigEndian(packet[IPv6SourceAt..], route.Source);
            BinaryPrimitives.WriteUInt128BigEndian(packet[IPv6DestinationAt..], route.Destination);
        }
        else
        {
            BinaryPrimitives.WriteUInt32BigEndian(packet[IPv4SourceAt..], (uint)route.Source);
            BinaryPrimitives.WriteUInt32BigEndian(packet[IPv4DestinationAt..], (uint)route.Destination);
        }

        Complete(packet, isIPv6, Udp);
        var udp = packet[IpHeaderBytes(packet)..];
        BinaryPrimitives.WriteUInt32BigEndian(udp, ((uint)port << 16) | (uint)port);
        SetWord(udp, UdpLengthAt, udp.Length);
        SetWord(udp, UdpChecksumAt, 0);
        BinaryPrimitives.WriteUInt32BigEndian(udp[UdpBytes..], VxlanHasId);
        BinaryPrimitives.WriteUInt32BigEndian(udp[VxlanIdAt..], (uint)route.Vni << 8);

        // A node of release 1.2 gives the packet to its kernel, which requires this checksum only with IPv6.
        if (isIPv6)
        {
            SetWord(udp, UdpChecksumAt, InternetChecksum.Sum([], PseudoHeader(packet, Udp) + udp.Length));
            FinishChecksum(udp, UdpChecksumAt);
        }
    }

    /// <summary>Parses the headers of a packet.</summary>
    /// <param name="port">UDP port of VXLAN.</param>
    /// <returns>False if the packet is not VXLAN.</returns>
    public static bool TryRead(ReadOnlySpan<byte> packet, int port, out VxlanPacket read)
    {
        read = default;
        var isIPv6 = packet.Length > 0 && packet[0] >> 4 == 6;
        var header = isIPv6 ? IPv6Bytes : IPv4Bytes;
        if (
            packet.Length < header + VxlanIdAt + 4
            || (isIPv6 ? packet[6] != Udp : packet[0] != 0x45 || packet[9] != Udp)
            || BinaryPrimitives.ReadUInt16BigEndian(packet[(header + 2)..]) != port
        )
        {
            return false;
        }

        var id = packet[(header + VxlanIdAt)..];
        read = new VxlanPacket(
            isIPv6 ? BinaryPrimitives.ReadUInt128BigEndian(packet[8..]) : BinaryPrimitives.ReadUInt32BigEndian(packet[12..]),
            isIPv6 ? BinaryPrimitives.ReadUInt128BigEndian(packet[24..]) : BinaryPrimitives.ReadUInt32BigEndian(packet[16..]),
            (id[0] << 16) | (id[1] << 8) | id[2]
        );
        return true;
    }
}

/// <summary>The addresses and network of a VXLAN packet.</summary>
/// <param name="Source">An address as a number, see <see cref="Model.IpAddresses"/>.</param>
internal readonly record struct VxlanPacket(UInt128 Source, UInt128 Destination, int Vni);
