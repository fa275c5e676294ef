using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Sends frames to other nodes' daemons over the ingress network, and answers theirs. They take the tunnel as the packets of services do,
/// but are not IP, so they need no route, and a firewall that refuses ping does not see them.
/// </summary>
/// <remarks>
/// A frame has its kind (1 byte) and a number (8 bytes) that the answer repeats. A question may be padded. A notice has the number 0 and a
/// text, and gets no answer.
/// </remarks>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
public sealed class DataPathProbe(string bridge, Func<ImmutableDictionary<string, NetworkTable>> tables, TimeProvider time)
{
    /// <summary>IEEE 802 reserves this EtherType for local use.</summary>
    private const ushort EtherType = 0x88b5;
    private const byte Question = 1,
        Answer = 2,
        Notice = 3;
    private const int FrameBytes = 1 + sizeof(long),
        MaxNoticeBytes = 1024;

    /// <summary>The size of struct sockaddr_ll, and the offsets of its fields (packet(7)).</summary>
    private const int AddressBytes = 20,
        ProtocolAt = 2,
        LinkAt = 4,
        LengthAt = 11,
        MacAt = 12;

    /// <summary>So many attempts in two seconds tell a lossy link from a broken one.</summary>
    private const int Attempts = 10;

    /// <summary>A path is lossy if it loses a tenth of a series of questions.</summary>
    private const int Series = 40,
        NoticeableLoss = Series / 10;

    /// <summary>A node sends a series only to the next few nodes, so that none gets more in a large cluster.</summary>
    private const int SeriesPeers = 4;

    private static readonly TimeSpan SeriesPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<long, TaskCompletionSource> _asked = [];
    private readonly string _link = Ingress.LinkOf(bridge);
    private volatile Socket? _socket;
    private long _number;

    /// <summary>Raised with the text of another node's notice, which is valid until the handler returns.</summary>
    internal event Action<ReadOnlyMemory<byte>>? Noticed;

    /// <summary>Receives frames until cancelled.</summary>
    /// <exception cref="SocketException">The daemon may not open a packet socket.</exception>
    public async Task ListenAsync(CancellationToken cancellation)
    {
        using var socket = new Socket(
            AddressFamily.Packet,
            SocketType.Dgram,
            (ProtocolType)(ushort)IPAddress.HostToNetworkOrder(unchecked((short)EtherType))
        );
        using var route = new RouteSocket();
        socket.Bind(new AllLinks());
        socket.Blocking = false;
        _socket = socket;
        try
        {
            var (frame, sender) = (new byte[FrameBytes + MaxNoticeBytes], new SocketAddress(AddressFamily.Packet));
            while (true)
            {
                sender.Size = SocketAddress.GetMaximumAddressSize(AddressFamily.Packet);
                var length = await socket.ReceiveFromAsync(frame, SocketFlags.None, sender, cancellation);
                if (
                    length < FrameBytes
                    || route.FindLink(_link) is not { } link
                    || link.Index != BitConverter.ToInt32(sender.Buffer.Span[LinkAt..])
                )
                {
                    continue;
                }

                if (frame[0] == Question)
                {
                    frame[0] = Answer;
                    Send(frame[..FrameBytes], AddressOf(link.Index, sender.Buffer.Span.Slice(MacAt, 6)));
                }
                else if (frame[0] == Notice)
                {
                    Noticed?.Invoke(frame.AsMemory(FrameBytes..length));
                }
                else if (_asked.TryGetValue(BitConverter.ToInt64(frame, 1), out var asked))
                {
                    asked.TrySetResult();
                }
            }
        }
        finally
        {
            _socket = null;
        }
    }

    /// <summary>Returns the ids of the nodes that do not answer, or <c>null</c> if this node is not on an ingress network.</summary>
    /// <param name="isFullSize">Whether the questions are as large as the network allows.</param>
    public Task<ImmutableArray<string>?> FindSilentAsync(bool isFullSize, CancellationToken cancellation) =>
        FindSilentAsync(_ => true, isFullSize, cancellation);

    /// <summary>Asks only the nodes that have endpoints, since this one sends no requests to the others.</summary>
    public Task<ImmutableArray<string>?> FindSilentServersAsync(CancellationToken cancellation)
    {
        var servers = tables().Values.SelectMany(table => table.Endpoints.Values).Select(endpoint => endpoint.NodeId).ToHashSet();
        return FindSilentAsync(servers.Contains, isFullSize: false, cancellation);
    }

    /// <summary>Sends a text to all other nodes. It may be lost.</summary>
    internal void Notify(ReadOnlySpan<byte> text)
    {
        byte[] frame = [Notice, .. new byte[sizeof(long)], .. text];
        FindPeers()?.Peers.ForEach(peer => Send(frame, peer.Address));
    }

    private async Task<ImmutableArray<string>?> FindSilentAsync(Predicate<string> isAsked, bool isFullSize, CancellationToken cancellation)
    {
        if (FindPeers() is not var (peers, mtu))
        {
            return null;
        }

        peers.RemoveAll(peer => !isAsked(peer.Id));

        var answers = await Task.WhenAll(
            peers.Select(peer => AskAsync(peer.Address, isFullSize ? mtu : FrameBytes, Attempts, cancellation))
        );
        return [.. peers.Where((_, index) => !answers[index]).Select(peer => peer.Id)];
    }

    /// <summary>Returns the ids of nodes that answer only some questions, or <c>null</c> without an ingress network.</summary>
    public async Task<ImmutableArray<string>?> FindLossyAsync(CancellationToken cancellation)
    {
        if (FindPeers() is not var (peers, _))
        {
            return null;
        }

        var next = peers.Take(SeriesPeers).ToList();
        var losses = await Task.WhenAll(next.Select(peer => CountLostAsync(peer.Address, cancellation)));
        return [.. next.Where((_, index) => losses[index] is >= NoticeableLoss and < Series).Select(peer => peer.Id)];
    }

    /// <summary>Returns the other nodes as a ring that begins after this one.</summary>
    private (List<(string Id, SocketAddress Address)> Peers, int Mtu)? FindPeers()
    {
        if (_socket is null || tables().Values.FirstOrDefault(one => one.Network.Ingress) is not { } table || FindLink() is not { } link)
        {
            return null;
        }

        var nodes = table
            .Peers.Where(peer => !peer.Value.Addresses.IsEmpty)
            .Select(peer => (Id: peer.Key, Mac: MacAddresses.Of(IngressPorts.Own(peer.Key, table)[0])))
            .ToList();
        var own = nodes.FindIndex(node => node.Mac.Equals(link.Mac));
        var ring = nodes.Skip(own + 1).Concat(nodes.Take(own));
        return ([.. ring.Select(peer => (peer.Id, AddressOf(link.Index, peer.Mac.GetAddressBytes())))], link.Mtu);
    }

    private async Task<int> CountLostAsync(SocketAddress peer, CancellationToken cancellation)
    {
        // A peer cannot answer before it has heard of this node's join, and that is no loss.
        if (!await AskAsync(peer, FrameBytes, Attempts, cancellation))
        {
            return Series;
        }

        List<Task<bool>> questions = [];
        while (questions.Count < Series)
        {
            questions.Add(AskAsync(peer, FrameBytes, copies: 1, cancellation));
            await Task.Delay(SeriesPause, time, cancellation);
        }

        return (await Task.WhenAll(questions)).Count(isAnswered => !isAnswered);
    }

    private Link? FindLink()
    {
        using var route = new RouteSocket();
        return route.FindLink(_link);
    }

    /// <param name="copies">How often the question is sent at most. The time for the answer is always the same.</param>
    private async Task<bool> AskAsync(SocketAddress peer, int bytes, int copies, CancellationToken cancellation)
    {
        var number = Interlocked.Increment(ref _number);
        byte[] frame = [Question, .. BitConverter.GetBytes(number), .. new byte[bytes - FrameBytes]];
        var answered = _asked[number] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        for (var attempt = 0; attempt < Attempts && !answered.Task.IsCompleted && !cancellation.IsCancellationRequested; attempt++)
        {
            if (attempt < copies)
            {
                Send(frame, peer);
            }

            await Task.WhenAny(answered.Task, Task.Delay(Pause, time, cancellation));
        }

        _asked.TryRemove(number, out _);
        cancellation.ThrowIfCancellationRequested();
        return answered.Task.IsCompleted;
    }

    private void Send(byte[] frame, SocketAddress peer)
    {
        try
        {
            _socket?.SendTo(frame, SocketFlags.None, peer);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The link is down, or its queue is full. The frame is lost like a packet of a service, and the missing answer shows it.
        }
    }

    private static SocketAddress AddressOf(int link, ReadOnlySpan<byte> mac)
    {
        var address = new SocketAddress(AddressFamily.Packet, AddressBytes);
        var bytes = address.Buffer.Span;
        BinaryPrimitives.WriteUInt16BigEndian(bytes[ProtocolAt..], EtherType);
        BitConverter.TryWriteBytes(bytes[LinkAt..], link);
        bytes[LengthAt] = (byte)mac.Length;
        mac.CopyTo(bytes[MacAt..]);
        return address;
    }

    /// <summary>The ingress link gets a new index whenever it is created again, so the socket is not bound to it.</summary>
    private sealed class AllLinks : EndPoint
    {
        public override AddressFamily AddressFamily => AddressFamily.Packet;

        public override SocketAddress Serialize() => AddressOf(link: 0, mac: []);

        public override EndPoint Create(SocketAddress socketAddress) => this;
    }
}
