using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Swarm.Networking;

/// <summary>The checksum of IP, TCP, UDP and ICMP (RFC 1071), for at most 128 KiB.</summary>
internal static class InternetChecksum
{
    /// <summary>Returns the checksum. It is 0 for bytes that contain their own.</summary>
    /// <param name="pseudoHeader">The sum of the words that the checksum also covers.</param>
    public static ushort Of(ReadOnlySpan<byte> bytes, int pseudoHeader = 0) => (ushort)~Sum(bytes, pseudoHeader);

    /// <summary>Returns the one's complement sum of <paramref name="start"/> and the big-endian words.</summary>
    public static ushort Sum(ReadOnlySpan<byte> bytes, int start = 0)
    {
        var blocks = MemoryMarshal.Cast<byte, Vector128<uint>>(bytes);
        var lanes = Vector128<uint>.Zero;
        foreach (var block in blocks)
        {
            lanes += (block & Vector128.Create((uint)ushort.MaxValue)) + (block >> 16);
        }

        // The sum of little-endian words only has its bytes swapped (section 2, B).
        var sum = start + BinaryPrimitives.ReverseEndianness(Fold(Vector128.Sum(lanes)));
        for (var at = blocks.Length * Vector128<byte>.Count; at < bytes.Length; at++)
        {
            sum += at % 2 == 0 ? bytes[at] << 8 : bytes[at];
        }

        return Fold((uint)sum);
    }

    private static ushort Fold(uint sum)
    {
        sum = (sum & ushort.MaxValue) + (sum >> 16);
        return (ushort)(sum + (sum >> 16));
    }
}
