using System.Buffers.Binary;
using System.Runtime.InteropServices;
using static Swarm.Networking.Overlay.Frames.Headers;

namespace Swarm.Networking.Overlay.Frames;

/// <summary>
/// Joins consecutive segments of a TCP connection, so that the kernel handles them at once. All other frames pass unchanged, and the
/// order stays. Not thread-safe.
/// </summary>
/// <param name="write">Receives a network's identifier, and an <see cref="OffloadHeader"/> with its frame.</param>
internal sealed class SegmentJoiner(Action<int, ReadOnlySpan<byte>> write)
{
    private const int MaxFrameBytes = ushort.MaxValue;

    private readonly byte[] _buffer = new byte[OffloadHeader.Size + MaxFrameBytes];
    private int _network,
        _length,
        _payloadAt,
        _segmentBytes;

    private Span<byte> Joined => _buffer.AsSpan(OffloadHeader.Size, _length);

    /// <summary>Writes a frame, or keeps it for the next segment until <see cref="Flush"/>.</summary>
    public void Add(int network, ReadOnlySpan<byte> frame)
    {
        var payloadAt = PayloadOf(frame);
        var payload = frame[payloadAt..];
        if (_length > 0 && network == _network && payloadAt == _payloadAt && Continues(frame))
        {
            Append(payload);
        }
        else
        {
            Flush();
            (_network, _payloadAt, _segmentBytes) = (network, payloadAt, payload.Length);
            Append(frame);
        }

        if (payloadAt == 0)
        {
            Flush();
            return;
        }

        var flagsAt = TcpOf(frame) + TcpFlagsAt;
        Joined[flagsAt] = frame[flagsAt];
        if (frame[flagsAt] != Ack || payload.Length < _segmentBytes)
        {
            Flush();
        }
    }

    public void Flush()
    {
        if (_length == 0)
        {
            return;
        }

        var header = _length > _payloadAt + _segmentBytes ? DescribeJoined() : default;
        MemoryMarshal.Write(_buffer, header);
        write(_network, _buffer.AsSpan(0, OffloadHeader.Size + _length));
        _length = 0;
    }

    private static int TcpOf(ReadOnlySpan<byte> frame) => EthernetBytes + IpHeaderBytes(frame[EthernetBytes..]);

    /// <summary>
    /// Returns where the payload of a segment starts that may be joined, or else 0. The kernel trusts the checksums of a joined frame,
    /// so they are verified here: a damaged packet may have come from outside, through a published port.
    /// </summary>
    private static int PayloadOf(ReadOnlySpan<byte> frame)
    {
        if (frame.Length <= EthernetBytes + IPv4Bytes + TcpBytes || !IsPlainTcp(frame))
        {
            return 0;
        }

        var segment = frame[TcpOf(frame)..];
        var isJoinable =
            segment.Length > TcpBytes
            && TcpHeaderBytes(segment) >= TcpBytes
            && TcpHeaderBytes(segment) < segment.Length
            && segment[TcpFlagsAt] is Ack or (Ack | Push)
            && InternetChecksum.Of(segment, PseudoHeader(frame[EthernetBytes..], Tcp) + segment.Length) == 0;
        return isJoinable ? TcpOf(frame) + TcpHeaderBytes(segment) : 0;
    }

    /// <summary>A packet that may be fragmented needs its own identifier, which it would lose.</summary>
    private static bool IsPlainTcp(ReadOnlySpan<byte> frame)
    {
        var packet = frame[EthernetBytes..];
        return Word(frame, EtherTypeAt) switch
        {
            IPv4Type => packet[0] == PlainIPv4
                && packet[IPv4ProtocolAt] == Tcp
                && Word(packet, IPv4LengthAt) == packet.Length
                && Word(packet, IPv4FragmentAt) == DontFragment
                && InternetChecksum.Of(packet[..IPv4Bytes]) == 0,
            IPv6Type => IsIPv6(packet) && packet[IPv6ProtocolAt] == Tcp && Word(packet, IPv6LengthAt) == packet.Length - IPv6Bytes,
            _ => false,
        };
    }

    /// <summary>Returns whether a segment is the next, with the same headers but for lengths, checksums and the push flag.</summary>
    private bool Continues(ReadOnlySpan<byte> frame)
    {
        const int ip = EthernetBytes;
        var (tcp, payloadBytes) = (TcpOf(frame), frame.Length - _payloadAt);
        var advance =
            BinaryPrimitives.ReadUInt32BigEndian(frame[(tcp + SequenceAt)..])
            - BinaryPrimitives.ReadUInt32BigEndian(Joined[(tcp + SequenceAt)..]);
        var hasSameStart = IsIPv6(frame[ip..])
            ? Matches(frame, 0, ip + IPv6LengthAt) && Matches(frame, ip + IPv6ProtocolAt, tcp + SequenceAt)
            : Matches(frame, 0, ip + IPv4LengthAt)
                && Matches(frame, ip + IPv4FragmentAt, ip + IPv4ChecksumAt)
                && Matches(frame, ip + IPv4SourceAt, tcp + SequenceAt);
        return hasSameStart
            && advance == _length - _payloadAt
            && payloadBytes <= _segmentBytes
            && _length + payloadBytes <= MaxFrameBytes
            && Matches(frame, tcp + AcknowledgementAt, tcp + TcpFlagsAt)
            && Matches(frame, tcp + TcpWindowAt, tcp + TcpChecksumAt)
            && Matches(frame, tcp + TcpChecksumAt + sizeof(ushort), _payloadAt);
    }

    private bool Matches(ReadOnlySpan<byte> frame, int from, int to) => frame[from..to].SequenceEqual(Joined[from..to]);

    private void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer.AsSpan(OffloadHeader.Size + _length));
        _length += bytes.Length;
    }

    private OffloadHeader DescribeJoined()
    {
        var tcp = TcpOf(Joined);
        var packet = Joined[EthernetBytes..];
        SetLength(packet);
        SetWord(Joined, tcp + TcpChecksumAt, InternetChecksum.Sum([], PseudoHeader(packet, Tcp) + _length - tcp));
        return new OffloadHeader(
            OffloadHeader.UnfinishedChecksum,
            IsIPv6(packet) ? Segmentation.Tcp6 : Segmentation.Tcp4,
            (ushort)_payloadAt,
            (ushort)_segmentBytes,
            (ushort)tcp,
            TcpChecksumAt
        );
    }
}
