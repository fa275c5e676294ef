using System.Buffers.Binary;
using static Swarm.Networking.Overlay.Frames.Headers;

namespace Swarm.Networking.Overlay.Frames;

/// <summary>
/// Answers ARP requests (RFC 826) and neighbour solicitations (RFC 4861) from a network's table, as a VXLAN link does with its option
/// `proxy`.
/// </summary>
internal static class NeighbourProxy
{
    private const ushort ArpType = 0x0806;
    private const int ArpSenderAt = 8,
        ArpSenderAddressAt = 14,
        ArpTargetAt = 18,
        ArpTargetAddressAt = 24,
        ArpBytes = 28;

    private const byte Solicitation = 135,
        Advertisement = 136,
        SolicitedAndOverriding = 0x60,
        TargetMacOption = 2;
    private const int TargetAt = 8,
        AddressBytes = 16;

    /// <summary>The start of a request and of a reply for an IPv4 address on Ethernet.</summary>
    private static ReadOnlySpan<byte> ArpRequest => [0, 1, 8, 0, 6, 4, 0, 1];

    private static ReadOnlySpan<byte> ArpReply => [0, 1, 8, 0, 6, 4, 0, 2];

    /// <summary>Returns whether a frame is ARP or a solicitation. Those never go to other nodes.</summary>
    public static bool Handles(ReadOnlySpan<byte> frame) =>
        Word(frame, EtherTypeAt) switch
        {
            ArpType => true,
            IPv6Type => frame.Length >= EthernetBytes + IPv6Bytes + TargetAt + AddressBytes
                && frame[EthernetBytes + IPv6ProtocolAt] == Icmp6
                && frame[EthernetBytes + IPv6Bytes] == Solicitation,
            _ => false,
        };

    /// <summary>Returns the answer to a frame that it handles, or `null` if there is none.</summary>
    /// <param name="neighbours">The hardware address for each IP address.</param>
    public static byte[]? Answer(ReadOnlySpan<byte> frame, IReadOnlyDictionary<UInt128, byte[]> neighbours) =>
        Word(frame, EtherTypeAt) == ArpType ? AnswerArp(frame, neighbours) : AnswerSolicitation(frame, neighbours);

    private static byte[]? AnswerArp(ReadOnlySpan<byte> frame, IReadOnlyDictionary<UInt128, byte[]> neighbours)
    {
        var request = frame[EthernetBytes..];
        if (
            request.Length < ArpBytes
            || !request.StartsWith(ArpRequest)
            || !neighbours.TryGetValue(BinaryPrimitives.ReadUInt32BigEndian(request[ArpTargetAddressAt..]), out var mac)
        )
        {
            return null;
        }

        return
        [
            .. request[ArpSenderAt..ArpSenderAddressAt],
            .. mac,
            .. frame[EtherTypeAt..EthernetBytes],
            .. ArpReply,
            .. mac,
            .. request[ArpTargetAddressAt..ArpBytes],
            .. request[ArpSenderAt..ArpTargetAt],
        ];
    }

    /// <summary>A solicitation without a source tests whether an address is free. An entry may be older than its new owner.</summary>
    private static byte[]? AnswerSolicitation(ReadOnlySpan<byte> frame, IReadOnlyDictionary<UInt128, byte[]> neighbours)
    {
        var source = frame.Slice(EthernetBytes + IPv6SourceAt, AddressBytes);
        var target = frame.Slice(EthernetBytes + IPv6Bytes + TargetAt, AddressBytes);
        if (!source.ContainsAnyExcept((byte)0) || !neighbours.TryGetValue(BinaryPrimitives.ReadUInt128BigEndian(target), out var mac))
        {
            return null;
        }

        byte[] message = [Advertisement, 0, 0, 0, SolicitedAndOverriding, 0, 0, 0, .. target, TargetMacOption, 1, .. mac];
        return [.. frame[MacBytes..EtherTypeAt], .. mac, .. frame[EtherTypeAt..EthernetBytes], .. Icmp6Packet(target, source, message)];
    }
}
