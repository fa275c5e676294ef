using System.Buffers.Binary;
using System.Runtime.InteropServices;
using static Swarm.Networking.Overlay.Frames.Headers;

namespace Swarm.Networking.Overlay.Frames;

/// <summary>
/// Does for a frame of a TAP link what a network card would: it splits a large TCP segment, and finishes checksums. A frame that
/// contradicts its <see cref="OffloadHeader"/> has no parts.
/// </summary>
internal readonly ref struct SegmentSplitter
{
    /// <summary>The largest frame of a TAP link, with room for the headers before its IP packet.</summary>
    public const int MaxBytes = ushort.MaxValue + 128;

    private const ushort VlanType = 0x8100,
        OuterVlanType = 0x88a8;
    private const int VlanTagBytes = 4;

    private readonly OffloadHeader _offload;
    private readonly int _ipAt,
        _tcpAt,
        _payloadAt,
        _pseudoHeader;

    /// <param name="read">An <see cref="OffloadHeader"/> and its frame.</param>
    public SegmentSplitter(ReadOnlySpan<byte> read)
    {
        if (read.Length < OffloadHeader.Size + EthernetBytes)
        {
            return;
        }

        _offload = MemoryMarshal.Read<OffloadHeader>(read);
        Frame = read[OffloadHeader.Size..];
        if (_offload.Segmentation == Segmentation.None)
        {
            Count = !_offload.NeedsChecksum || _offload.ChecksumStart + _offload.ChecksumOffset + sizeof(ushort) <= Frame.Length ? 1 : 0;
            return;
        }

        if (!TryFindHeaders(out _ipAt, out _tcpAt, out _payloadAt))
        {
            return;
        }

        // The kernel's sum knows of routing headers, but includes the whole length. A frame that a network card has joined may have none.
        _pseudoHeader = _offload.NeedsChecksum
            ? Word(Frame, _tcpAt + TcpChecksumAt) + (ushort)~(Frame.Length - _tcpAt)
            : PseudoHeader(Frame[_ipAt..], Tcp);
        Count = (Frame.Length - _payloadAt + _offload.SegmentBytes - 1) / _offload.SegmentBytes;
    }

    public ReadOnlySpan<byte> Frame { get; }

    /// <summary>The number of frames that it becomes.</summary>
    public int Count { get; }

    /// <summary>Writes one of these frames, and returns its length.</summary>
    public int CopyTo(Span<byte> target, int index)
    {
        if (_offload.Segmentation != Segmentation.None)
        {
            return CopySegmentTo(target, index);
        }

        Frame.CopyTo(target);
        if (_offload.NeedsChecksum)
        {
            FinishChecksum(target[_offload.ChecksumStart..Frame.Length], _offload.ChecksumOffset);
        }

        return Frame.Length;
    }

    private int CopySegmentTo(Span<byte> target, int index)
    {
        var skipped = index * _offload.SegmentBytes;
        var payload = Frame[(_payloadAt + skipped)..];
        payload = payload[..Math.Min(payload.Length, _offload.SegmentBytes)];
        var part = target[..(_payloadAt + payload.Length)];
        Frame[.._payloadAt].CopyTo(part);
        payload.CopyTo(part[_payloadAt..]);

        var packet = part[_ipAt..];
        if (!IsIPv6(packet))
        {
            SetWord(packet, IPv4IdAt, Word(packet, IPv4IdAt) + index);
        }

        SetLength(packet);

        var segment = part[_tcpAt..];
        var sequence = segment[SequenceAt..];
        BinaryPrimitives.WriteUInt32BigEndian(sequence, BinaryPrimitives.ReadUInt32BigEndian(sequence) + (uint)skipped);
        segment[TcpFlagsAt] &= (byte)~((index > 0 ? WindowReduced : 0) | (index < Count - 1 ? Fin | Push : 0));
        SetWord(segment, TcpChecksumAt, 0);
        SetWord(segment, TcpChecksumAt, InternetChecksum.Of(segment, _pseudoHeader + segment.Length));
        return part.Length;
    }

    private bool TryFindHeaders(out int ipAt, out int tcpAt, out int payloadAt)
    {
        (ipAt, tcpAt, payloadAt) = (EthernetBytes, 0, 0);
        while (ipAt < Frame.Length && Word(Frame, ipAt - sizeof(ushort)) is VlanType or OuterVlanType)
        {
            ipAt += VlanTagBytes;
        }

        if (ipAt >= Frame.Length || _offload.SegmentBytes == 0)
        {
            return false;
        }

        var packet = Frame[ipAt..];
        var ipBytes = IpHeaderBytes(packet);
        tcpAt = _offload.NeedsChecksum ? _offload.ChecksumStart : ipAt + ipBytes;
        if (
            _offload.Segmentation != (IsIPv6(packet) ? Segmentation.Tcp6 : Segmentation.Tcp4)
            || ipBytes < IPv4Bytes
            || tcpAt < ipAt + ipBytes
            || tcpAt + TcpBytes > Frame.Length
        )
        {
            return false;
        }

        payloadAt = tcpAt + TcpHeaderBytes(Frame[tcpAt..]);
        return payloadAt >= tcpAt + TcpBytes && payloadAt < Frame.Length;
    }
}
