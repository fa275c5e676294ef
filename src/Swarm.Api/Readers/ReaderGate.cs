using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Swarm.Images;

namespace Swarm.Api.Readers;

/// <summary>Limits the clients of the read-only socket to the <see cref="ReaderRoutes"/>. It is a feature of their connections.</summary>
internal sealed class ReaderGate
{
    /// <summary>Readers must not use up the connections of the other sockets.</summary>
    private const int MaxConnections = 256;

    private int _connections;

    internal static bool IsReader(HttpContext context) => context.Features.Get<ReaderGate>() is not null;

    /// <summary>Runs after routing.</summary>
    internal static async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var pattern = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "";
        if (context.Request.Method is not ("GET" or "HEAD") || !ReaderRoutes.All.TryGetValue(pattern, out var route))
        {
            throw new EngineException(
                StatusCodes.Status403Forbidden,
                "this socket only lists and describes services, tasks, nodes, networks, containers, volumes and images"
            );
        }

        if (route.Fields is null)
        {
            await next(context);
            return;
        }

        var original = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        await using var filtered = new ReaderResponse(context.Response, original.Stream, route);
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(filtered, original));
        try
        {
            await next(context);
        }
        finally
        {
            context.Features.Set(original);
        }
    }

    /// <summary>Marks a connection as that of a reader, or closes it if there are too many.</summary>
    internal async Task AdmitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            if (Interlocked.Increment(ref _connections) <= MaxConnections)
            {
                connection.Features.Set(this);
                await next(connection);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }
}
