using System.Buffers.Binary;
using System.Net;

namespace Swarm.Lab.Containers;

[Flags]
public enum TcpFlags
{
    None = 0,
    Fin = 1,
    Reset = 4,
    Push = 8,
    Ack = 16,
}

/// <summary>A segment of TCP in a packet of IPv4 (RFC 9293, 3.1, and RFC 791, 3.1).</summary>
/// <param name="Data">That of a logged packet may lack its end.</param>
public sealed record TcpSegment(IPEndPoint From, IPEndPoint To, uint Sequence, uint Acknowledged, TcpFlags Flags, byte[] Data)
{
    /// <summary>The time to live of the packets that are written here. Rules tell them from the kernel's by that.</summary>
    public const byte OwnTimeToLive = 255;

    private const int HeaderBytes = 20;
    private const byte Protocol = 6;

    /// <summary>The bytes of its data that the log has left out.</summary>
    private int Omitted { get; init; }

    /// <summary>The sequence number that follows it.</summary>
    public uint End => unchecked(Sequence + (uint)(Data.Length + Omitted) + (Flags.HasFlag(TcpFlags.Fin) ? 1u : 0));

    public static TcpSegment Parse(ReadOnlySpan<byte> packet)
    {
        var tcp = packet[((packet[0] & 15) * 4)..];
        return new TcpSegment(
            new IPEndPoint(new IPAddress(packet[12..16]), BinaryPrimitives.ReadUInt16BigEndian(tcp)),
            new IPEndPoint(new IPAddress(packet[16..20]), BinaryPrimitives.ReadUInt16BigEndian(tcp[2..])),
            BinaryPrimitives.ReadUInt32BigEndian(tcp[4..]),
            BinaryPrimitives.ReadUInt32BigEndian(tcp[8..]),
            (TcpFlags)tcp[13],
            tcp[((tcp[12] >> 4) * 4)..].ToArray()
        )
        {
            Omitted = Math.Max(0, BinaryPrimitives.ReadUInt16BigEndian(packet[2..]) - packet.Length),
        };
    }

    /// <summary>Returns the segment without data with which its receiver acknowledges it.</summary>
    public TcpSegment Reply() => new(To, From, Acknowledged, End, TcpFlags.Ack, []);

    /// <summary>Returns a segment that its sender could have sent in its place.</summary>
    public TcpSegment Instead(TcpFlags flags, byte[] data) => new(From, To, Sequence, Acknowledged, TcpFlags.Ack | flags, data);

    /// <summary>Returns the packet for a raw socket, whose kernel adds the length and the checksum of the IP header (raw(7)).</summary>
    public byte[] ToPacket()
    {
        var packet = new byte[(2 * HeaderBytes) + Data.Length];
        (packet[0], packet[8], packet[9]) = (0x45, OwnTimeToLive, Protocol);
        From.Address.GetAddressBytes().CopyTo(packet, 12);
        To.Address.GetAddressBytes().CopyTo(packet, 16);
        var tcp = packet.AsSpan(HeaderBytes);
        BinaryPrimitives.WriteUInt16BigEndian(tcp, (ushort)From.Port);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[2..], (ushort)To.Port);
        BinaryPrimitives.WriteUInt32BigEndian(tcp[4..], Sequence);
        BinaryPrimitives.WriteUInt32BigEndian(tcp[8..], Acknowledged);
        (tcp[12], tcp[13]) = (HeaderBytes / 4 << 4, (byte)Flags);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[14..], ushort.MaxValue); // the window
        Data.CopyTo(tcp[HeaderBytes..]);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[16..], Checksum(packet.AsSpan(12), Protocol + tcp.Length));
        return packet;
    }

    /// <param name="bytes">Both addresses, and the segment.</param>
    /// <param name="sum">The sum of the other words of the pseudo-header.</param>
    private static ushort Checksum(ReadOnlySpan<byte> bytes, long sum)
    {
        for (var i = 0; i < bytes.Length; i++)
        {
            sum += i % 2 == 0 ? bytes[i] << 8 : bytes[i];
        }

        while (sum > ushort.MaxValue)
        {
            sum = (sum & ushort.MaxValue) + (sum >> 16);
        }

        return (ushort)(ushort.MaxValue - sum);
    }
}
