using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Swarm.Rpc.Links;
using Swarm.Security.Certificates;
using Swarm.Security.Strangers;
using Swarm.Security.Tls;

namespace Swarm.Rpc.Hosting;

/// <summary>
/// Serves gRPC calls and images to other nodes on a single port, over HTTP/2 with mutual TLS. <see cref="Services"/> is
/// replaced as a whole when the node becomes a manager or stops being one. A renewed certificate is used from the next
/// handshake on.
/// </summary>
public sealed class RpcServer : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly WebApplication _app;
    private volatile RpcServices _services;
    private int _disposed;

    private RpcServer(
        RpcServerOptions options,
        RpcServices services,
        NodeCredentials credentials,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        _services = services;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton<IHostLifetime, NullHostLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = RpcLimits.ShutdownTimeout);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = RpcLimits.MaxCallSize;
            grpc.MaxSendMessageSize = RpcLimits.MaxStreamMessageSize;
        });
        var gate = new CallGate(time, options.Standing);
        var guard = new ListenerGuard(FairShare.OfNode(RpcLimits.MaxStrangers, parts: 16), time) { ReadAhead = 1 << 20 };
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => Configure(kestrel, options.Listen, guard, gate.IsMember, credentials, time));
        guard.CountBuffers(builder);
        _app = builder.Build();
        _app.Use(ListenerGuard.CountRequests).Use(LimitStrangers).Use(BrokenRequests.Cancel);
        var calls = new RpcCalls(
            gate,
            () => _services,
            credentials.Identity.NodeId,
            options,
            new JoinAudit(options.Audit, time),
            loggers.CreateLogger<LinkServer>(),
            _stopping.Token
        );
        _app.MapGrpcService(calls.Bind());
        new ImageEndpoints(gate, () => _services, time, _stopping.Token).Map(_app);
    }

    public RpcServices Services
    {
        get => _services;
        set => _services = value;
    }

    /// <summary>The listening endpoint, with the actual port if 0 was requested.</summary>
    public IPEndPoint Endpoint { get; private set; } = new(IPAddress.None, 0);

    /// <exception cref="IOException">The address is in use or does not belong to this host.</exception>
    public static async Task<RpcServer> StartAsync(
        RpcServerOptions options,
        RpcServices services,
        NodeCredentials credentials,
        TimeProvider time,
        ILoggerFactory loggers,
        CancellationToken cancellation
    )
    {
        var server = new RpcServer(options, services, credentials, time, loggers);
        try
        {
            await server._app.StartAsync(cancellation);
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }

        var bound = server
            ._app.Services.GetRequiredService<IServer>()
            .Features.GetRequiredFeature<IServerAddressesFeature>()
            .Addresses.Single();
        server.Endpoint = new IPEndPoint(options.Listen.Address, new Uri(bound).Port);
        return server;
    }

    /// <summary>
    /// Ends all streams, waits up to <see cref="RpcLimits.ShutdownTimeout"/> for running calls, and closes the port.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _stopping.CancelAsync();
        await _app.StopAsync();
        await _app.DisposeAsync();
        _stopping.Dispose();
    }

    /// <summary>gRPC reads a request before its caller is checked.</summary>
    private static RequestDelegate LimitStrangers(RequestDelegate next) =>
        context =>
        {
            if (Caller.Of(context).Identity is null)
            {
                context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = RpcLimits.MaxStrangerCallSize;
            }

            return next(context);
        };

    private static void Configure(
        KestrelServerOptions kestrel,
        IPEndPoint endpoint,
        ListenerGuard guard,
        Func<Caller, bool> isMember,
        NodeCredentials credentials,
        TimeProvider time
    )
    {
        const int streamWindow = 2 << 20;
        const int connectionWindow = 8 << 20;
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = RpcLimits.MaxConnections;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.Http2.MaxStreamsPerConnection = RpcLimits.MaxStreamsPerConnection;
        kestrel.Limits.Http2.InitialStreamWindowSize = streamWindow;
        kestrel.Limits.Http2.InitialConnectionWindowSize = connectionWindow;
        kestrel.Limits.Http2.KeepAlivePingDelay = RpcLimits.PingDelay;
        kestrel.Limits.Http2.KeepAlivePingTimeout = RpcLimits.PingTimeout;
        kestrel.Listen(endpoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            guard.CountConnections(listen);
            listen.UseHttps(
                new TlsHandshakeCallbackOptions
                {
                    HandshakeTimeout = RpcLimits.HandshakeTimeout,
                    OnConnection = _ => ValueTask.FromResult(PeerTls.Server(credentials.Current, time)),
                }
            );
            listen.Use(next =>
                connection =>
                {
                    var certificate = connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
                    var caller = Caller.Of(certificate, (connection.RemoteEndPoint as IPEndPoint)?.Address);
                    connection.Features.Set(caller);
                    if (isMember(caller))
                    {
                        ListenerGuard.Trust(connection.Features);
                    }

                    return next(connection);
                }
            );
        });
    }
}
