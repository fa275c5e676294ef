using System.Buffers.Binary;
using System.Net;
using Swarm.Networking.Ipam;

namespace Swarm.Networking.Floating;

/// <summary>A message of VRRP (RFC 9568, section 5.2), in which the holder of addresses says that it is alive.</summary>
/// <param name="Priority">0 if the sender gives up its addresses.</param>
/// <param name="Interval">Time until the sender's next message, at most.</param>
internal sealed record Advertisement(byte RouterId, byte Priority, TimeSpan Interval, IReadOnlyList<IPAddress> Addresses)
{
    public const int Protocol = 112,
        ChecksumOffset = 6;

    public static readonly IPAddress Group = IPAddress.Parse("224.0.0.18"),
        Group6 = IPAddress.Parse("ff02::12");

    private const int HeaderBytes = 8;

    /// <summary>The version and the type, which share the first byte.</summary>
    private const byte Version2 = 0x21,
        Version3 = 0x31;

    /// <summary>Also reads version 2 (RFC 3768), which is keepalived's default. The kernel has verified the checksum of IPv6.</summary>
    /// <param name="message">Without the IP header.</param>
    /// <returns><c>null</c> if the message is invalid.</returns>
    public static Advertisement? Read(ReadOnlySpan<byte> message, IPAddress sender)
    {
        var size = sender.IsIPv6() ? 16 : 4;
        if (
            message is not [Version2 or Version3, var routerId, var priority, > 0 and var count, ..]
            || message.Length < HeaderBytes + (count * size)
            || !(sender.IsIPv6() || HasChecksum(message, sender))
        )
        {
            return null;
        }

        var addresses = new IPAddress[count];
        for (var index = 0; index < count; index++)
        {
            addresses[index] = new IPAddress(message.Slice(HeaderBytes + (index * size), size));
        }

        var centiseconds = message[0] == Version2 ? message[5] * 100 : BinaryPrimitives.ReadUInt16BigEndian(message[4..]) & 0xfff;
        return new Advertisement(routerId, priority, TimeSpan.FromMilliseconds(centiseconds * 10), addresses);
    }

    /// <summary>Returns a message of version 3. The kernel adds the checksum of IPv6.</summary>
    public byte[] ToBytes()
    {
        byte[] message =
        [
            Version3,
            RouterId,
            Priority,
            (byte)Addresses.Count,
            0,
            0,
            0,
            0,
            .. Addresses.SelectMany(one => one.GetAddressBytes()),
        ];
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(4), (ushort)(Interval.TotalMilliseconds / 10));
        if (!Addresses[0].IsIPv6())
        {
            BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(ChecksumOffset), InternetChecksum.Of(message));
        }

        return message;
    }

    /// <summary>RFC 9568 sums only the message. keepalived adds a pseudo-header, as it has read the older RFC 5798.</summary>
    private static bool HasChecksum(ReadOnlySpan<byte> message, IPAddress sender) =>
        InternetChecksum.Of(message) == 0
        || InternetChecksum.Of([
            .. sender.GetAddressBytes(),
            .. Group.GetAddressBytes(),
            0,
            Protocol,
            (byte)(message.Length >> 8),
            (byte)message.Length,
            .. message,
        ]) == 0;
}
