using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Swarm.Security.Strangers;

/// <summary>
/// Gives each client of a Kestrel server its <see cref="FairShare"/> (docs/reference/security.md). Several servers may have one guard.
/// </summary>
public sealed class ListenerGuard(FairShare share, TimeProvider time)
{
    /// <summary>Estimates of what the buffers do not include: the state of TLS, and that of a request in progress.</summary>
    private const int ConnectionBytes = 48 << 10,
        RequestBytes = 96 << 10;

    private static readonly AsyncLocal<CountedHeaders> HeadersOfConnection = new();

    /// <summary>Bytes that a connection reads ahead of its requests.</summary>
    public int ReadAhead { get; init; } = 64 << 10;

    /// <summary>Time for a new connection to begin a request, or to become trusted.</summary>
    public TimeSpan FirstRequestTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Keeps the connection of a client who has proved to belong to the cluster, however many strangers come.</summary>
    public static void Trust(IFeatureCollection connection)
    {
        if (connection.Get<Visit>() is { } visit)
        {
            visit.Silence.Dispose();
            visit.Place.Exempt();
        }
    }

    /// <summary>The <see cref="KestrelServerOptions.RequestHeaderEncodingSelector"/> of a server that allows large headers.</summary>
    public static Encoding CountHeader(string name) => HeadersOfConnection.Value?.For(name) ?? Encoding.Latin1;

    /// <summary>Counts a request against the share of its connection. Must be the first middleware.</summary>
    public static RequestDelegate CountRequests(RequestDelegate next) =>
        async context =>
        {
            var visit = context.Features.GetRequiredFeature<Visit>();
            visit.Silence.Dispose();
            var bytes = RequestBytes + visit.Headers.Take();
            visit.Place.Charge(bytes, requests: 1);
            try
            {
                var responding = next(context);
                if (responding.IsCompleted)
                {
                    // A client that sends many requests at once would keep this thread, until the node's heartbeats find none.
                    await Task.Yield();
                }

                await responding;
            }
            finally
            {
                visit.Place.Charge(-bytes, requests: -1);
            }
        };

    /// <summary>Call it after Kestrel was added, whose own buffers it replaces.</summary>
    public void CountBuffers(WebApplicationBuilder server)
    {
        server.WebHost.UseSockets(sockets => sockets.MaxReadBufferSize = ReadAhead);
        server.Services.AddSingleton<IMemoryPoolFactory<byte>>(new CountedBuffers(share));
    }

    /// <summary>Call it before TLS is added.</summary>
    public void CountConnections(ListenOptions listen) => listen.Use(next => connection => ServeAsync(connection, next));

    /// <summary>Counts a connection for its present address, until the place is disposed.</summary>
    public FairShare.Place Enter(ConnectionContext connection) =>
        share.Enter(ClientAddress.Key((connection.RemoteEndPoint as IPEndPoint)?.Address), ConnectionBytes, connection.Abort);

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using var place = Enter(connection);
        await using var silence = time.CreateTimer(_ => connection.Abort(), null, FirstRequestTimeout, Timeout.InfiniteTimeSpan);
        HeadersOfConnection.Value = new CountedHeaders(place);
        connection.Features.Set(new Visit(place, silence, HeadersOfConnection.Value));
        connection.Transport = new WatchedTransport(connection.Transport, place);
        await next(connection);

        // This waits until the client has read the last response, which it may never do. It keeps its place meanwhile.
        await connection.DisposeAsync();
    }

    private sealed record Visit(FairShare.Place Place, ITimer Silence, CountedHeaders Headers);
}
