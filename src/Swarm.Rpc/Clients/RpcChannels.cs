using System.Net;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Swarm.Rpc.Wire;
using Swarm.Security.Certificates;
using Swarm.Security.Tls;

namespace Swarm.Rpc.Clients;

/// <summary>
/// Manages the connections of this node to its peers, one per address and purpose. After a renewal of the certificate,
/// new calls use new connections with the new identity, while running calls continue on the old ones.
/// </summary>
public sealed class RpcChannels : IDisposable
{
    /// <summary>Maximum number of peers to keep connected.</summary>
    public const int MaxChannels = 2 * PeerAddressBook.MaxPeers;

    /// <summary>Maximum number of nodes to which calls about their tasks are in progress.</summary>
    public const int MaxNodes = 4096;

    /// <summary>
    /// Time between the closings of connections to managers that have no call. Each of them would send pings for ever, and wake both sides.
    /// </summary>
    internal static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly ITimer _sweeps;
    private readonly NodeCredentials _credentials;
    private readonly TimeProvider _time;
    private readonly Dictionary<(string Address, bool Consensus), PeerChannel> _channels = [];

    // Connections that exist only while they are in use.
    private readonly Dictionary<(string Address, string NodeId), PeerChannel> _nodes = [];

    public RpcChannels(NodeCredentials credentials, TimeProvider time)
    {
        _credentials = credentials;
        _time = time;
        Links = new PeerLinks(address => Hold(address, consensus: true), time);
        _sweeps = time.CreateTimer(_ => ReleaseManagers(channel => channel.IsIdle), null, SweepInterval, SweepInterval);
        credentials.Replaced += OnReplaced;
    }

    /// <summary>Links to managers, which use the connections for consensus traffic.</summary>
    internal PeerLinks Links { get; }

    internal TimeProvider Time => _time;

    /// <summary>Maps a peer's address to the one to dial, if it differs.</summary>
    public Func<string, string> MapAddress { get; init; } = static address => address;

    /// <summary>Tells by its id whether a node was removed. Such a node cannot respond as a manager, not even with a refusal.</summary>
    public Func<string, bool> IsRemoved { get; init; } = static _ => false;

    public void Dispose()
    {
        _credentials.Replaced -= OnReplaced;
        _sweeps.Dispose();
        ReleaseAll();
    }

    /// <param name="consensus">Uses a separate connection, so that elections never wait behind bulk data.</param>
    /// <exception cref="RpcFault">
    /// The peer rejected the call or (<see cref="RpcStatus.Unavailable"/>) did not respond in time.
    /// </exception>
    internal async Task<TResponse> CallAsync<TRequest, TResponse>(
        string address,
        RpcMethod<TRequest, TResponse> method,
        TRequest request,
        TimeSpan timeout,
        CancellationToken cancellation,
        Metadata? headers = null,
        bool consensus = false
    )
        where TRequest : class
        where TResponse : class
    {
        var channel = Hold(address, consensus);
        try
        {
            return await UnaryCall.InvokeAsync(channel.Channel, address, method, request, timeout, _time, cancellation, headers);
        }
        finally
        {
            channel.Release();
        }
    }

    /// <summary>Like <see cref="CallAsync"/>, but accepts a response only from the given node.</summary>
    public async Task<TResponse> CallNodeAsync<TRequest, TResponse>(
        string address,
        string nodeId,
        RpcMethod<TRequest, TResponse> method,
        TRequest request,
        TimeSpan timeout,
        CancellationToken cancellation
    )
        where TRequest : class
        where TResponse : class
    {
        var channel = HoldNode(address, nodeId);
        try
        {
            return await UnaryCall.InvokeAsync(channel.Channel, address, method, request, timeout, _time, cancellation);
        }
        finally
        {
            Release(channel, address, nodeId);
        }
    }

    /// <summary>Returns a client for the HTTP endpoints of a node. The caller disposes it.</summary>
    /// <exception cref="RpcFault"><see cref="RpcStatus.Unavailable"/>: this node has too many connections.</exception>
    internal HttpClient Connect(string address, string nodeId)
    {
        var channel = HoldNode(address, nodeId);
        return new HttpClient(new HeldConnection(channel.Http, () => Release(channel, address, nodeId)))
        {
            BaseAddress = new Uri("https://" + channel.Channel.Target),
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    /// <summary>
    /// Returns the messages of a stream. The first one must arrive within <paramref name="waitTimeout"/>.
    /// </summary>
    /// <param name="nodeId">The node that must respond, or <c>null</c> for any manager.</param>
    /// <inheritdoc cref="CallAsync"/>
    internal IAsyncEnumerable<TResponse> StreamAsync<TRequest, TResponse>(
        string address,
        RpcMethod<TRequest, TResponse> method,
        TRequest request,
        TimeSpan waitTimeout,
        CancellationToken cancellation,
        string? nodeId = null
    )
        where TRequest : class
        where TResponse : class =>
        ReceiveAsync<TResponse>(
            address,
            nodeId,
            (invoker, options) =>
            {
                var call = invoker.AsyncServerStreamingCall(method.Untyped, null, options, request);
                return (call, call.ResponseStream);
            },
            waitTimeout,
            cancellation
        );

    /// <summary>
    /// Returns the messages of a bidirectional stream. <paramref name="requests"/> are sent as they arrive, and their
    /// end is signalled to the peer.
    /// </summary>
    /// <inheritdoc cref="StreamAsync"/>
    internal async IAsyncEnumerable<TResponse> DuplexAsync<TRequest, TResponse>(
        string address,
        RpcMethod<TRequest, TResponse> method,
        IAsyncEnumerable<TRequest> requests,
        TimeSpan waitTimeout,
        string nodeId,
        [EnumeratorCancellation] CancellationToken cancellation
    )
        where TRequest : class
        where TResponse : class
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sending = Task.CompletedTask;
        try
        {
            var responses = ReceiveAsync<TResponse>(
                address,
                nodeId,
                (invoker, options) =>
                {
                    var call = invoker.AsyncDuplexStreamingCall(method.Untyped, null, options);
                    sending = SendAsync(call.RequestStream, requests, linked.Token);
                    return (call, call.ResponseStream);
                },
                waitTimeout,
                cancellation
            );
            await foreach (var response in responses)
            {
                yield return response;
            }
        }
        finally
        {
            await linked.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task SendAsync(
        IClientStreamWriter<object> stream,
        IAsyncEnumerable<object> requests,
        CancellationToken cancellation
    )
    {
        await foreach (var request in requests.WithCancellation(cancellation))
        {
            await stream.WriteAsync(request, cancellation);
        }

        await stream.CompleteAsync();
    }

    private async IAsyncEnumerable<TResponse> ReceiveAsync<TResponse>(
        string address,
        string? nodeId,
        Func<CallInvoker, CallOptions, (IDisposable Call, IAsyncStreamReader<object> Responses)> start,
        TimeSpan waitTimeout,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var channel = nodeId is null ? Hold(address, consensus: false) : HoldNode(address, nodeId);
        try
        {
            using var first = new CancellationTokenSource(waitTimeout, _time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, first.Token);
            var (call, responses) = start(channel.Channel.CreateCallInvoker(), new CallOptions(cancellationToken: linked.Token));
            using (call)
            {
                while (await MoveNextAsync(responses, address, waitTimeout, first.Token, cancellation))
                {
                    first.CancelAfter(Timeout.InfiniteTimeSpan);
                    yield return (TResponse)responses.Current;
                }
            }
        }
        finally
        {
            Release(channel, address, nodeId);
        }
    }

    private static async Task<bool> MoveNextAsync(
        IAsyncStreamReader<object> stream,
        string address,
        TimeSpan waitTimeout,
        CancellationToken timeout,
        CancellationToken cancellation
    )
    {
        try
        {
            return await stream.MoveNext(CancellationToken.None);
        }
        catch (RpcException failure)
        {
            throw UnaryCall.Translate(failure, address, waitTimeout, timeout, cancellation);
        }
    }

    private PeerChannel Hold(string address, bool consensus)
    {
        lock (_lock)
        {
            if (_channels.TryGetValue((address, consensus), out var channel) && channel.TryHold())
            {
                return channel;
            }

            if (_channels.Count >= MaxChannels)
            {
                ReleaseAll();
            }

            var connectTimeout = consensus ? RpcLimits.ConsensusConnectTimeout : RpcLimits.ConnectTimeout;
            channel = new PeerChannel(
                MapAddress(address),
                PeerTls.Client(_credentials.Current, _time, IsRemoved),
                _time,
                connectTimeout,
                RpcLimits.MaxStreamMessageSize
            );
            channel.TryHold();
            _channels[(address, consensus)] = channel;
            return channel;
        }
    }

    /// <summary>
    /// Returns a connection to a node. Since there may be many nodes with few calls, these connections are shared but
    /// not kept open.
    /// </summary>
    private PeerChannel HoldNode(string address, string nodeId)
    {
        lock (_lock)
        {
            if (_nodes.TryGetValue((address, nodeId), out var channel) && channel.TryHold())
            {
                return channel;
            }

            if (_nodes.Count >= MaxNodes)
            {
                throw new RpcFault(RpcStatus.Unavailable, $"too many concurrent calls to nodes ({MaxNodes})");
            }

            channel = new PeerChannel(
                MapAddress(address),
                PeerTls.ClientOf(nodeId, _credentials.Current, _time),
                _time,
                RpcLimits.ConnectTimeout,
                RpcLimits.MaxStreamMessageSize
            );
            channel.TryHold();
            _nodes[(address, nodeId)] = channel;
            return channel;
        }
    }

    private void Release(PeerChannel channel, string address, string? nodeId)
    {
        lock (_lock)
        {
            channel.Release();
            if (nodeId is not null && channel.IsIdle && _nodes.TryGetValue((address, nodeId), out var current) && current == channel)
            {
                _nodes.Remove((address, nodeId));
                channel.Release();
            }
        }
    }

    /// <summary>
    /// Makes new calls use new connections, because this machine's address has changed and responses to the old one
    /// cannot arrive.
    /// </summary>
    public void Reconnect() => ReleaseAll();

    /// <summary>Makes new calls to managers use new connections, except for those of the consensus.</summary>
    internal void ReconnectToManagers() => ReleaseManagers(_ => true);

    private void ReleaseManagers(Func<PeerChannel, bool> isSelected)
    {
        lock (_lock)
        {
            foreach (var (key, channel) in _channels.Where(one => !one.Key.Consensus && isSelected(one.Value)).ToList())
            {
                _channels.Remove(key);
                channel.Release();
            }
        }
    }

    private void OnReplaced(NodeCertificate certificate) => ReleaseAll();

    private void ReleaseAll()
    {
        lock (_lock)
        {
            foreach (var channel in _channels.Values.Concat(_nodes.Values))
            {
                channel.Release();
            }

            _channels.Clear();
            _nodes.Clear();
        }

        Links.Retire();
    }
}
