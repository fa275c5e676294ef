using System.Globalization;
using System.Net.Security;
using Grpc.Net.Client;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Rpc.Clients;

/// <summary>
/// An HTTP/2 connection to a peer, opened on first use. Reference-counted: it closes when it has been released by the
/// pool and by the last call.
/// </summary>
internal sealed class PeerChannel
{
    private readonly GrpcChannel _channel;
    private int _holders = 1;

    internal PeerChannel(
        string address,
        SslClientAuthenticationOptions tls,
        TimeProvider time,
        TimeSpan connectTimeout,
        int maxReceiveSize,
        TimeSpan? dialTimeout = null
    )
    {
        var endpoint = PeerAddress.ToDial(address);
        var waitTimeout = connectTimeout; // doubles after each timeout, because the peer may be far away
        var handler = new SocketsHttpHandler
        {
            SslOptions = tls,
            UseProxy = false,
            ConnectTimeout = dialTimeout ?? RpcLimits.DialTimeout,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            KeepAlivePingDelay = RpcLimits.PingDelay,
            KeepAlivePingTimeout = RpcLimits.PingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.Always,
            ConnectCallback = async (context, cancellation) =>
            {
                var (limit, started) = (waitTimeout, time.GetTimestamp());
                using var timeout = new CancellationTokenSource(limit, time);
                using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
                try
                {
                    var stream = await TcpDialer.OpenAsync(context, linked.Token);
                    waitTimeout = time.GetElapsedTime(started) < connectTimeout ? connectTimeout : limit;
                    return stream;
                }
                catch (OperationCanceledException) when (timeout.IsCancellationRequested)
                {
                    waitTimeout = Backoff.Next(limit, RpcLimits.MaxConnectTimeout);
                    throw new IOException(string.Create(CultureInfo.InvariantCulture, $"no connection within {limit.TotalSeconds:0.#} s"));
                }
            },
        };
        Http = new HttpMessageInvoker(handler, disposeHandler: false);
        _channel = GrpcChannel.ForAddress(
            "https://" + PeerAddress.Join(endpoint.Host, endpoint.Port),
            new GrpcChannelOptions
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = maxReceiveSize,
                MaxSendMessageSize = RpcLimits.MaxCallSize,
                MaxRetryAttempts = null,
                // If this were enabled, a stream that cannot connect would look like a cancelled one.
                ThrowOperationCanceledOnCancellation = false,
            }
        );
    }

    internal GrpcChannel Channel => _channel;

    /// <summary>Sends other requests than gRPC calls over the same connection.</summary>
    internal HttpMessageInvoker Http { get; }

    /// <summary>Whether only the pool holds a reference.</summary>
    internal bool IsIdle => Volatile.Read(ref _holders) == 1;

    /// <summary>Acquires a reference. Returns false if the channel has been closed.</summary>
    internal bool TryHold()
    {
        var holders = Volatile.Read(ref _holders);
        while (holders > 0)
        {
            var seen = Interlocked.CompareExchange(ref _holders, holders + 1, holders);
            if (seen == holders)
            {
                return true;
            }

            holders = seen;
        }

        return false;
    }

    internal void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
        {
            _channel.Dispose();
        }
    }
}
