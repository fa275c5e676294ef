using static Swarm.Networking.Overlay.Frames.Headers;

namespace Swarm.Networking.Overlay.Frames;

/// <summary>
/// Tells a container that its packet does not fit the nodes' link (RFC 1191, RFC 4443), as a VXLAN link in a bridge does. The message
/// seems to come from the packet's destination.
/// </summary>
internal static class PacketTooBig
{
    private const int MinMtu = 576,
        MinMtu6 = 1280,
        QuotedBytes = 512,
        MtuAt = 6;
    private const byte Icmp = 1,
        Unreachable = 3,
        FragmentationNeeded = 4,
        TooBig6 = 2;

    /// <summary>Returns the answer to a frame, or `null` if it fits or may be sent in fragments.</summary>
    public static byte[]? Answer(ReadOnlySpan<byte> frame, int mtu)
    {
        var packet = frame[EthernetBytes..];
        if (packet.Length <= mtu || mtu < MinMtu)
        {
            return null;
        }

        var type = Word(frame, EtherTypeAt);
        var quote = packet[..QuotedBytes];
        byte[] answer;
        if (type == IPv4Type && (Word(packet, IPv4FragmentAt) & DontFragment) != 0)
        {
            byte[] message = [Unreachable, FragmentationNeeded, .. new byte[6], .. quote];
            SetWord(message, MtuAt, mtu);
            SetWord(message, IcmpChecksumAt, InternetChecksum.Of(message));
            answer =
            [
                .. new byte[IPv4SourceAt],
                .. packet[IPv4DestinationAt..IPv4Bytes],
                .. packet[IPv4SourceAt..IPv4DestinationAt],
                .. message,
            ];
            Complete(answer, isIPv6: false, Icmp);
        }
        else if (type == IPv6Type && mtu >= MinMtu6)
        {
            byte[] message = [TooBig6, .. new byte[7], .. quote];
            SetWord(message, MtuAt, mtu);
            answer = Icmp6Packet(packet[IPv6DestinationAt..IPv6Bytes], packet[IPv6SourceAt..IPv6DestinationAt], message);
        }
        else
        {
            return null;
        }

        return [.. frame[MacBytes..EtherTypeAt], .. frame[..MacBytes], .. frame[EtherTypeAt..EthernetBytes], .. answer];
    }
}
