using Grpc.Net.Client;

namespace Swarm.BuildKit.Connections;

/// <summary>Creates a gRPC client on an existing connection, which is the only one it can use.</summary>
internal static class GrpcLink
{
    /// <summary>Flow control window in bytes. It is large, because a build context is sent without pauses.</summary>
    private const int StreamWindow = 8 << 20;

    public static GrpcChannel Over(Stream stream)
    {
        Stream? unused = new RepeatedHeader(stream);
        return GrpcChannel.ForAddress(
            "http://client",
            new GrpcChannelOptions
            {
                MaxReceiveMessageSize = MessageLimits.MaxSize,
                MaxSendMessageSize = MessageLimits.MaxSize,
                DisposeHttpClient = true,
                HttpHandler = new SocketsHttpHandler
                {
                    // A build step may take hours without any call to the client.
                    PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
                    PooledConnectionLifetime = Timeout.InfiniteTimeSpan,
                    InitialHttp2StreamWindowSize = StreamWindow,
                    MaxResponseHeadersLength = MessageLimits.MaxHeaderKibibytes,
                    KeepAlivePingDelay = TimeSpan.FromSeconds(30),
                    ConnectCallback = (_, _) =>
                        Interlocked.Exchange(ref unused, null) is { } connection
                            ? ValueTask.FromResult(connection)
                            : throw new IOException("the client closed its session"),
                },
            }
        );
    }
}
