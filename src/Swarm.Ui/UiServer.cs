using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Manager.Control;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Operations.Logs;
using Swarm.Manager.Operations.Ui;
using Swarm.Model;
using Swarm.Rpc.Hosting;
using Swarm.Security.Audit;
using Swarm.Security.Keys;
using Swarm.Security.Strangers;
using Swarm.Store;
using Swarm.Store.Inspection;
using Swarm.Ui.Pages;
using Swarm.Ui.Streams;

namespace Swarm.Ui;

/// <summary>Serves the web page on this manager while it is switched on (docs/reference/page.md).</summary>
/// <param name="nodeId">This manager's node ID.</param>
/// <param name="directory">Where it keeps its part in the cluster.</param>
public sealed partial class UiServer(
    IObjectStore store,
    string nodeId,
    string directory,
    NodeTaskAccess tasks,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Connections that have not shown a session.</summary>
    private const int MaxStrangers = 256,
        MaxBodySize = 4096;

    /// <summary>From ip(7). It works for IPv6, too.</summary>
    private const int SolIp = 0,
        FreeBind = 15;

    /// <summary>Time after which an unused connection is closed, and one whose browser does not answer a ping.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Delay between attempts to open the port.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly SpentTokens _spent = new(store, Path.Combine(directory, "logouts.json"), time, logger);
    private readonly LeaderWatch _leader = new(store, time);
    private string _failure = "";

    /// <summary>The address on which the page is served, unless the settings have others. The default is all addresses.</summary>
    public IPAddress Address { get; init; } = Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>Is told whether the page is served.</summary>
    public ServedPort Port { get; init; } = new();

    /// <summary>Is shared with the API.</summary>
    public PlanQueue Plans { get; init; } = new();

    /// <summary>Asks the managers about the consensus.</summary>
    public ReplicaInspection? Inspection { get; init; }

    /// <summary>Records logins, actions and shells.</summary>
    public AuditTrail Audit { get; init; } = AuditTrail.None;

    /// <summary>Carries out the actions on services. Without it, the page has no actions.</summary>
    public ServiceControl? Services { get; init; }

    /// <inheritdoc cref="SpentTokens.ShareAsync"/>
    public Task ShareLogoutsAsync(CancellationToken cancellation) => _spent.ShareAsync(cancellation);

    /// <summary>Lets the page say since when this manager has had no leader.</summary>
    public Task WatchLeaderAsync(CancellationToken cancellation) => _leader.RunAsync(cancellation);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var settings = SettingsOf(store.View);
            await using var server = settings is null ? null : await TryStartAsync(settings, cancellation);
            try
            {
                await (
                    settings is not null && server is null
                        ? Task.Delay(RetryDelay, time, cancellation)
                        : WaitForChangeAsync(settings, cancellation)
                );
            }
            finally
            {
                if (server is not null)
                {
                    Port.Report(0);
                }

                // Open pages and shells would never finish by themselves.
                await (server?.StopAsync(new CancellationToken(canceled: true)) ?? Task.CompletedTask);
            }
        }
    }

    /// <summary>Returns what a running server cannot change, with the key that signs.</summary>
    private static ClusterUi? SettingsOf(StoreView view) =>
        view.Cluster is { Ui: { } ui } cluster ? ui with { Key = SigningKey.Of(cluster, ui.Key), Spent = [] } : null;

    private async Task WaitForChangeAsync(ClusterUi? settings, CancellationToken cancellation)
    {
        while (true)
        {
            using var watch = store.Watch();
            _spent.EndRequests();
            if (!Codec.AreEqual(SettingsOf(watch.Start), settings))
            {
                return;
            }

            await watch.WaitForAsync(commit => commit.Changes.Any(change => change.Object is Cluster), cancellation);
        }
    }

    private async Task<WebApplication?> TryStartAsync(ClusterUi settings, CancellationToken cancellation)
    {
        var certificate = new ManagerCertificate(store, nodeId, _ => settings.Names.Concat(settings.Addresses), time);
        var server = Build(settings, certificate);
        try
        {
            certificate.Options();
            await server.StartAsync(cancellation);
            Port.Report(settings.Addresses, settings.Port, failure: null);
            LogStarted(settings.Port);
            _failure = "";
            return server;
        }
        catch (Exception e) when (e is IOException or SocketException or CryptographicException)
        {
            await server.DisposeAsync();
            Port.Report(settings.Addresses, settings.Port, e.Message);
            if (e.Message != _failure)
            {
                LogNotStarted(settings.Port, _failure = e.Message);
            }

            return null;
        }
    }

    private WebApplication Build(ClusterUi settings, ManagerCertificate certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, NullHostLifetime>();
        var guard = new ListenerGuard(FairShare.OfNode(MaxStrangers, parts: 32), time);
        builder
            .WebHost.UseKestrelCore()
            .UseSockets(sockets => sockets.CreateBoundListenSocket = Bind)
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.KeepAliveTimeout = IdleTimeout;
                kestrel.Limits.MaxRequestBodySize = MaxBodySize;
                kestrel.Limits.MinResponseDataRate = null; // a tab that follows logs may be frozen
                var tls = new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(certificate.Options()) };
                foreach (var address in settings.Addresses.Select(IPAddress.Parse).DefaultIfEmpty(Address))
                {
                    kestrel.Listen(address, settings.Port, listen =>
                    {
                        guard.CountConnections(listen);
                        listen.UseHttps(tls);
                    });
                }
            });
        guard.CountBuffers(builder);
        var tokens = new UiTokens(settings.Key, time);
        var audit = new PageAudit(Audit, time);
        var actions = Services is null
            ? null
            : new ActionForms(store, new Controls(Services, new NodeControl(store)), tasks.Paths, Plans, audit);
        var live = new LivePage(store, nodeId, _leader, tasks, Inspection, time);
        Entrance[] entrances = [new(tokens, IsReadOnly: false), new(tokens.ForReaders(), IsReadOnly: true)];
        var gate = new UiGate(entrances, _spent, new UiRoutes(store, tasks, live, Plans, actions, audit, logger), audit, time, logger);
        var server = builder.Build();
        server.Use(ListenerGuard.CountRequests);
        server.UseWebSockets(new WebSocketOptions { KeepAliveInterval = IdleTimeout, KeepAliveTimeout = IdleTimeout });
        server.Run(context => RespondAsync(gate, context));
        return server;
    }

    /// <summary>An address may be that of another manager, or of a tunnel that comes up later.</summary>
    private static Socket Bind(EndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endpoint is IPEndPoint { Address: var address } && address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.SetRawSocketOption(SolIp, FreeBind, BitConverter.GetBytes(1));
            socket.Bind(endpoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task RespondAsync(UiGate gate, HttpContext context)
    {
        try
        {
            await gate.RespondAsync(context);
        }
        catch (Exception e) when (e is BadHttpRequestException or InvalidDataException && !context.Response.HasStarted)
        {
            context.Response.StatusCode = (e as BadHttpRequestException)?.StatusCode ?? StatusCodes.Status400BadRequest;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or WebSocketException or NoLeaderException)
        {
            // The browser has left, or reconnects when its stream ends.
        }
        catch (Exception e)
        {
            LogFailed(e);
            throw;
        }
    }

    [LoggerMessage(8101, LogLevel.Information, "Serving the web page on port {Port}")]
    private partial void LogStarted(int port);

    [LoggerMessage(8102, LogLevel.Error, "Could not serve the web page on port {Port}; retrying: {Reason}")]
    private partial void LogNotStarted(int port, string reason);

    [LoggerMessage(8103, LogLevel.Error, "A request to the web page failed")]
    private partial void LogFailed(Exception failure);
}
