using System.Collections.Immutable;
using System.Net;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Overlay.Frames;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>Reads the frames of TAP links, and sends them to their nodes in batches of sealed datagrams. Not thread-safe.</summary>
internal sealed class FrameSender(BatchSocket socket, SealedEndpoint endpoint, TimeProvider time) : IDisposable
{
    /// <summary>After this many frames, the other links have their turn.</summary>
    private const int FramesOfTurn = 64;

    /// <summary>EBADFD.</summary>
    private const int LinkIsGone = 77;

    private readonly Sealer _sealer = new(endpoint.Port, time);
    private readonly UInt128 _own = IpAddresses.ToNumber(endpoint.Own);
    private readonly bool _isIPv6 = endpoint.Own.IsIPv6();
    private readonly int _mtu =
        SealedPath.MtuOf(endpoint.UnderlayMtu, endpoint.Own.IsIPv6()) - SealedFormat.FrameAt(endpoint.Own.IsIPv6()) - Headers.EthernetBytes;
    private readonly byte[] _read = new byte[SegmentSplitter.MaxBytes];

    /// <summary>The batch, and behind it room for any further datagram. Only sealed bytes are counted in its length.</summary>
    private readonly byte[] _batch = new byte[BatchSocket.MaxBytes + SegmentSplitter.MaxBytes + SealedFormat.MaxFrameOverhead];
    private SocketAddress? _peer;
    private int _length,
        _size;

    /// <summary>Sends the frames that wait in a network's link. Returns false if the link has been deleted.</summary>
    public bool Forward(TunDevice link, int vni, ImmutableDictionary<int, SealedNetwork> networks)
    {
        var network = networks.GetValueOrDefault(vni);
        var length = 0;
        for (var count = 0; count < FramesOfTurn && (length = FileDescriptors.Read(link.Descriptor, _read)) >= 0; count++)
        {
            var parts = new SegmentSplitter(_read.AsSpan(0, length));
            if (network is null || parts.Count == 0)
            {
                continue;
            }

            if (NeighbourProxy.Handles(parts.Frame))
            {
                Reply(link, NeighbourProxy.Answer(parts.Frame, network.Neighbours));
            }
            else if (network.NodeOf(parts.Frame) is { } node)
            {
                Seal(link, parts, new VxlanPacket(_own, node, vni), networks);
            }
        }

        Flush();
        return length != -LinkIsGone; // other errors concern one frame
    }

    public void Dispose() => _sealer.Dispose();

    private static void Reply(TunDevice link, byte[]? answer)
    {
        if (answer is not null)
        {
            _ = FileDescriptors.Write(link.Descriptor, [.. new byte[OffloadHeader.Size], .. answer]); // a lost question is repeated
        }
    }

    private void Seal(TunDevice link, SegmentSplitter parts, VxlanPacket route, ImmutableDictionary<int, SealedNetwork> networks)
    {
        var frameAt = SealedFormat.FrameAt(_isIPv6);
        for (var index = 0; index < parts.Count; index++)
        {
            var datagram = _batch.AsSpan(_length);
            var packet = datagram[SealedFormat.HeaderBytes..];
            packet = packet[..(frameAt + parts.CopyTo(packet[frameAt..], index))];
            if (PacketTooBig.Answer(packet[frameAt..], _mtu) is { } refusal)
            {
                Reply(link, refusal);
                return;
            }

            SealedFormat.Encapsulate(packet, route, _isIPv6, endpoint.Port);
            if (_sealer.Seal(networks, datagram, packet.Length) is { } peer)
            {
                Add(datagram[..(packet.Length + SealedFormat.Overhead)], peer);
            }
        }
    }

    /// <summary>Includes the datagram that lies behind the batch, or begins the next batch with it.</summary>
    private void Add(Span<byte> datagram, SocketAddress peer)
    {
        var fits =
            ReferenceEquals(peer, _peer)
            && datagram.Length <= _size
            && _length % _size == 0
            && _length / _size < BatchSocket.MaxDatagrams
            && _length + datagram.Length <= BatchSocket.MaxBytes;
        if (!fits)
        {
            Flush();
            datagram.CopyTo(_batch);
            (_peer, _size) = (peer, datagram.Length);
        }

        _length += datagram.Length;
        if (_length >= BatchSocket.MaxBytes)
        {
            Flush();
        }
    }

    private void Flush()
    {
        if (_peer is not null)
        {
            socket.Send(_batch.AsSpan(0, _length), _size, _peer);
        }

        (_peer, _length) = (null, 0);
    }
}
