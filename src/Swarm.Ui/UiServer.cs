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
using Swarm.Manager.Certificates;
using Swarm.Manager.Logs;
using Swarm.Manager.Ui;
using Swarm.Model;
using Swarm.Rpc.Hosting;
using Swarm.Store;

namespace Swarm.Ui;

/// <summary>Serves the web page on this manager while it is switched on (docs/guide/page.md).</summary>
/// <param name="nodeId">This manager's node ID.</param>
public sealed partial class UiServer(IObjectStore store, string nodeId, NodeTaskAccess tasks, TimeProvider time, ILogger logger)
{
    private const int MaxConnections = 256,
        MaxBodySize = 4096;

    /// <summary>Delay between attempts to open the port.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private string _failure = "";

    /// <summary>The address on which the page is served. The default is all addresses.</summary>
    public IPAddress Address { get; init; } = Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>Is told whether the page is served.</summary>
    public ServedPort Port { get; init; } = new();

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var settings = store.View.Cluster?.Ui;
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

    private async Task WaitForChangeAsync(ClusterUi? settings, CancellationToken cancellation)
    {
        while (true)
        {
            using var watch = store.Watch();
            if (!Codec.AreEqual(watch.Start.Cluster?.Ui, settings))
            {
                return;
            }

            await watch.WaitForAsync(commit => commit.Changes.Any(change => change.Object is Cluster), cancellation);
        }
    }

    private async Task<WebApplication?> TryStartAsync(ClusterUi settings, CancellationToken cancellation)
    {
        var certificate = new ManagerCertificate(store, nodeId, cluster => cluster.Ui?.Names, time);
        var server = Build(settings, certificate);
        try
        {
            certificate.Options();
            await server.StartAsync(cancellation);
            Port.Report(settings.Port);
            LogStarted(settings.Port);
            _failure = "";
            return server;
        }
        catch (Exception e) when (e is IOException or SocketException or CryptographicException)
        {
            await server.DisposeAsync();
            Port.Report(settings.Port, e.Message);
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
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.MaxConcurrentConnections = MaxConnections;
                kestrel.Limits.MaxConcurrentUpgradedConnections = MaxConnections;
                kestrel.Limits.MaxRequestBodySize = MaxBodySize;
                var tls = new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(certificate.Options()) };
                kestrel.Listen(Address, settings.Port, listen => listen.UseHttps(tls));
            });
        var tokens = new UiTokens(settings.Key, time);
        var gate = new UiGate(tokens, new UiRoutes(store, tasks, tokens.Home, time, logger), time, logger);
        var server = builder.Build();
        server.UseWebSockets().Run(context => RespondAsync(gate, context));
        return server;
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
