using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Swarm.Networking;
using Swarm.Networking.Overlay.Frames;
using static Swarm.Networking.Overlay.Frames.Headers;

namespace Swarm.Parsers.Tests.Fuzzing;

/// <summary>The frames that containers send to an encrypted network.</summary>
public sealed class FrameFuzzTests(ITestOutputHelper output)
{
    private static readonly Dictionary<UInt128, byte[]> Neighbours = new() { [1] = [2, 0x42, 0, 0, 0, 1] };

    [Fact]
    public void Splitting_and_joining_change_no_segment() =>
        new Fuzzer(output).Run(
            30_000,
            new Target("split and join", LargeSegment, SplitAndJoin, Refusal: null, 64 << 20),
            new Target("neighbours", Question, Answer, Refusal: null, Target.Small)
        );

    [Fact]
    public void Checksum_equals_that_of_single_bytes()
    {
        var random = new Random(1);
        foreach (var length in Enumerable.Range(0, 100).Append(SegmentSplitter.MaxBytes))
        {
            foreach (var bytes in (byte[][])[Noise(random, length), [.. Enumerable.Repeat(byte.MaxValue, length)]])
            {
                var sum = 1 + bytes.Select((one, at) => at % 2 == 0 ? (long)one << 8 : one).Sum();
                Assert.Equal(((sum - 1) % ushort.MaxValue) + 1, InternetChecksum.Sum(bytes, 1));
            }
        }
    }

    private static byte[] Noise(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }

    private static string Bent(byte[] bytes, Random random)
    {
        for (var count = random.Next(-2, 3); count > 0; count--)
        {
            bytes[random.Next(Math.Min(bytes.Length, 90))] = (byte)random.Next(random.Next(2) == 0 ? 8 : 256);
        }

        return Encoding.Latin1.GetString(bytes, 0, random.Next(10) == 0 ? random.Next(Math.Min(bytes.Length, 100)) : bytes.Length);
    }

    private static string LargeSegment(Random random)
    {
        var (isIPv6, tcpBytes) = (random.Next(2) == 0, 4 * random.Next(5, 16));
        var tcp = EthernetBytes + (isIPv6 ? IPv6Bytes : IPv4Bytes);
        var isLarge = random.Next(100) == 0;
        var frame = Noise(random, tcp + tcpBytes + (isLarge ? 65_430 : random.Next(1, 500)));
        var packet = frame.AsSpan(EthernetBytes);
        SetWord(frame, EtherTypeAt, isIPv6 ? IPv6Type : IPv4Type);
        Complete(packet, isIPv6, Tcp);
        packet[IPv4FragmentAt] |= (byte)(isIPv6 ? 0 : 0x40);
        frame[tcp + TcpOffsetAt] = (byte)(tcpBytes << 2);
        frame[tcp + TcpFlagsAt] = random.GetItems<byte>([Ack, Ack | Push, Ack | Fin, Ack | WindowReduced], 1)[0];
        SetWord(frame, tcp + TcpChecksumAt, InternetChecksum.Sum([], PseudoHeader(packet, Tcp) + frame.Length - tcp));
        var kind = isIPv6 ? Segmentation.Tcp6 : Segmentation.Tcp4;
        var size = (ushort)(isLarge ? random.Next(1000, 9000) : random.Next(1, 200));
        var header = new OffloadHeader((byte)random.Next(2), kind, 0, size, (ushort)tcp, TcpChecksumAt);
        return Bent([.. MemoryMarshal.AsBytes([header]), .. frame], random);
    }

    private static List<byte[]> Split(ReadOnlySpan<byte> read)
    {
        var splitter = new SegmentSplitter(read);
        var (parts, target) = (new List<byte[]>(), new byte[read.Length]);
        for (var index = 0; index < splitter.Count; index++)
        {
            parts.Add(target[..splitter.CopyTo(target, index)]);
        }

        return parts;
    }

    /// <summary>Some parts are lost, repeated or damaged. Whatever is joined must split into the same frames again.</summary>
    private static bool SplitAndJoin(string text)
    {
        var random = new Random(text.Length);
        var parts = Split(Encoding.Latin1.GetBytes(text)).SelectMany(Disturbed).ToList();
        var (again, writes) = (new List<byte[]>(), 0);
        var joiner = new SegmentJoiner(
            (_, written) =>
            {
                again.AddRange(Split(written));
                writes++;
            }
        );
        parts.ForEach(part => joiner.Add(1, part));
        Assert.All(parts, part => Assert.InRange(PacketTooBig.Answer(part, 1280)?.Length ?? 0, 0, 1280));
        joiner.Flush();
        Assert.Equal(parts.Select(WithoutIdentifier), again.Select(WithoutIdentifier));
        return writes < parts.Count;

        byte[][] Disturbed(byte[] part)
        {
            var kind = random.Next(30);
            part[random.Next(part.Length)] ^= (byte)(kind == 0 ? 1 << random.Next(8) : 0);
            return kind switch
            {
                1 => [],
                2 => [part, part],
                _ => [part],
            };
        }
    }

    /// <summary>The identifier of a packet that cannot be fragmented has no meaning (RFC 6864), and so is not restored.</summary>
    private static string WithoutIdentifier(byte[] frame)
    {
        byte[] copy = [.. frame];
        if (copy.Length > EthernetBytes + IPv4Bytes && InternetChecksum.Of(copy.AsSpan(EthernetBytes, IPv4Bytes)) == 0)
        {
            SetWord(copy, EthernetBytes + IPv4IdAt, 0);
            SetWord(copy, EthernetBytes + IPv4ChecksumAt, 0);
        }

        return Convert.ToHexString(copy);
    }

    private static string Question(Random random)
    {
        var one = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(one, 1);
        byte[] arp = [8, 6, 0, 1, 8, 0, 6, 4, 0, 1, .. Noise(random, 16), 0, 0, 0, 1];
        byte[] solicitation = [0x86, 0xdd, 0x60, 0, 0, 0, 0, 24, 58, 255, .. Noise(random, 32), 135, .. new byte[7], .. one];
        return Bent([.. new byte[OffloadHeader.Size], .. Noise(random, 12), .. random.Next(2) == 0 ? arp : solicitation], random);
    }

    private static bool Answer(string text)
    {
        if (Split(Encoding.Latin1.GetBytes(text)) is not [var frame] || !NeighbourProxy.Handles(frame))
        {
            return false;
        }

        var answer = NeighbourProxy.Answer(frame, Neighbours);
        Assert.True(answer is null || !NeighbourProxy.Handles(answer) || NeighbourProxy.Answer(answer, Neighbours) is null);
        return answer is not null;
    }
}
