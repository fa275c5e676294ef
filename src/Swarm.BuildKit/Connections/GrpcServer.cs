using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Swarm.BuildKit.Connections;

/// <summary>
/// A gRPC server for connections that were upgraded from HTTP/1.1 (`Upgrade: h2c`). It does not listen on any address.
/// </summary>
internal sealed class GrpcServer : IAsyncDisposable
{
    /// <summary>
    /// A session is idle during a long step, and cannot reconnect. The limit must be finite: Kestrel's TimeoutControl adds it to the
    /// current time, and closes the connection within a second if that overflows.
    /// </summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromDays(365);

    private readonly AcceptedConnections _connections = new();
    private readonly WebApplication _application;

    private GrpcServer(Action<IEndpointRouteBuilder> map, ILoggerFactory loggers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton<IHostLifetime, NullLifetime>();
        builder.Services.AddSingleton<IConnectionListenerFactory>(_connections);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = MessageLimits.MaxSize;
            grpc.MaxSendMessageSize = MessageLimits.MaxSize;
        });
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.MaxRequestBodySize = null;
                kestrel.Limits.MinRequestBodyDataRate = null;
                kestrel.Limits.MinResponseDataRate = null;
                kestrel.Limits.KeepAliveTimeout = IdleLimit;
                kestrel.Listen(_connections.EndPoint, static listen => listen.Protocols = HttpProtocols.Http2);
            });
        _application = builder.Build();
        map(_application);
    }

    public static async Task<GrpcServer> StartAsync(Action<IEndpointRouteBuilder> map, ILoggerFactory loggers)
    {
        var server = new GrpcServer(map, loggers);
        await server._application.StartAsync();
        return server;
    }

    /// <summary>Serves calls on a stream until either end closes it.</summary>
    public Task ServeAsync(Stream stream, CancellationToken cancellation) => _connections.ServeAsync(stream, cancellation);

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync(new CancellationToken(canceled: true));
        await _application.DisposeAsync();
    }

    /// <summary>Leaves the handling of signals to the process.</summary>
    private sealed class NullLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
