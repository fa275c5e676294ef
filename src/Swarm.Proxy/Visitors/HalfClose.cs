using Microsoft.AspNetCore.Connections;

namespace Swarm.Proxy.Visitors;

/// <summary>
/// Lets a client end its half of an upgraded connection and keep reading. Kestrel takes that end for the loss of the client, which is
/// right for ordinary requests.
/// </summary>
internal sealed class HalfClose(CancellationTokenRegistration closing)
{
    internal static async Task OfferAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using var lost = new CancellationTokenSource();
        await using var closing = connection.ConnectionClosed.Register(lost.Cancel);
        connection.ConnectionClosed = lost.Token;
        connection.Features.Set(new HalfClose(closing));
        await next(connection);
    }

    internal void Allow() => closing.Unregister();
}
