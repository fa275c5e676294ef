using System.Buffers.Binary;

namespace Swarm.Networking.Overlay.Frames;

/// <summary>The fields of Ethernet, IPv4 (RFC 791), IPv6 (RFC 8200) and TCP (RFC 9293), each counted from its header.</summary>
internal static class Headers
{
    public const int MacBytes = 6,
        EtherTypeAt = 12,
        EthernetBytes = 14,
        IPv4Bytes = 20,
        IPv6Bytes = 40,
        TcpBytes = 20;

    public const ushort IPv4Type = 0x0800,
        IPv6Type = 0x86dd;

    public const int IPv4LengthAt = 2,
        IPv4IdAt = 4,
        IPv4FragmentAt = 6,
        IPv4ProtocolAt = 9,
        IPv4ChecksumAt = 10,
        IPv4SourceAt = 12,
        IPv4DestinationAt = 16;

    public const ushort DontFragment = 0x4000;

    public const int IPv6LengthAt = 4,
        IPv6ProtocolAt = 6,
        IPv6SourceAt = 8,
        IPv6DestinationAt = 24;

    public const int IcmpChecksumAt = 2;

    public const int SequenceAt = 4,
        AcknowledgementAt = 8,
        TcpOffsetAt = 12,
        TcpFlagsAt = 13,
        TcpWindowAt = 14,
        TcpChecksumAt = 16;

    /// <summary>The first byte of an IPv4 header without options.</summary>
    public const byte PlainIPv4 = 0x45;

    public const byte Tcp = 6,
        Icmp6 = 58;

    public const byte Fin = 0x01,
        Push = 0x08,
        Ack = 0x10,
        WindowReduced = 0x80;

    public static ushort Word(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt16BigEndian(bytes[at..]);

    public static void SetWord(Span<byte> bytes, int at, int value) => BinaryPrimitives.WriteUInt16BigEndian(bytes[at..], (ushort)value);

    public static bool IsIPv6(ReadOnlySpan<byte> packet) => packet[0] >> 4 == 6;

    public static int IpHeaderBytes(ReadOnlySpan<byte> packet) => IsIPv6(packet) ? IPv6Bytes : (packet[0] & 0xf) * 4;

    public static int TcpHeaderBytes(ReadOnlySpan<byte> segment) => (segment[TcpOffsetAt] >> 4) * 4;

    /// <summary>Returns the sum of the pseudo-header, without its length.</summary>
    public static ushort PseudoHeader(ReadOnlySpan<byte> packet, byte protocol) =>
        InternetChecksum.Sum(IsIPv6(packet) ? packet[IPv6SourceAt..IPv6Bytes] : packet[IPv4SourceAt..IPv4Bytes], protocol);

    /// <summary>Writes the header of a new packet, whose addresses are in place.</summary>
    public static void Complete(Span<byte> packet, bool isIPv6, byte protocol)
    {
        const byte version6 = 0x60,
            hops = 255; // neighbour discovery accepts no other number
        if (isIPv6)
        {
            ((ReadOnlySpan<byte>)[version6, 0, 0, 0, 0, 0, protocol, hops]).CopyTo(packet);
        }
        else
        {
            ((ReadOnlySpan<byte>)[PlainIPv4, 0, 0, 0, 0, 0, 0, 0, hops, protocol]).CopyTo(packet);
        }

        SetLength(packet);
    }

    public static byte[] Icmp6Packet(ReadOnlySpan<byte> source, ReadOnlySpan<byte> destination, ReadOnlySpan<byte> message)
    {
        byte[] packet = [.. new byte[IPv6SourceAt], .. source, .. destination, .. message];
        Complete(packet, isIPv6: true, Icmp6);
        SetWord(packet, IPv6Bytes + IcmpChecksumAt, InternetChecksum.Of(message, PseudoHeader(packet, Icmp6) + message.Length));
        return packet;
    }

    /// <summary>Writes the length of an IP packet into its header, and corrects the header's checksum.</summary>
    public static void SetLength(Span<byte> packet)
    {
        if (IsIPv6(packet))
        {
            SetWord(packet, IPv6LengthAt, packet.Length - IPv6Bytes);
            return;
        }

        SetWord(packet, IPv4LengthAt, packet.Length);
        SetWord(packet, IPv4ChecksumAt, 0);
        SetWord(packet, IPv4ChecksumAt, InternetChecksum.Of(packet[..IpHeaderBytes(packet)]));
    }

    /// <summary>Completes a checksum whose field holds the sum of the pseudo-header.</summary>
    public static void FinishChecksum(Span<byte> covered, int at)
    {
        var checksum = InternetChecksum.Of(covered);
        SetWord(covered, at, checksum == 0 ? ushort.MaxValue : checksum); // to UDP, 0 means that there is none
    }
}
