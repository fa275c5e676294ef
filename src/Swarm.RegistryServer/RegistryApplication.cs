using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.RegistryServer.Access;
using Swarm.RegistryServer.Content;
using Swarm.RegistryServer.Endpoints;
using Swarm.RegistryServer.Http;
using Swarm.Rpc.Hosting;
using Swarm.Security.Audit;
using Swarm.Security.Keys;
using Swarm.Security.Strangers;
using Swarm.Store;

namespace Swarm.RegistryServer;

/// <summary>
/// The cluster's registry: the OCI distribution specification 1.1 and Docker's token protocol, over HTTPS. Every manager
/// runs one.
/// </summary>
public sealed partial class RegistryApplication : IAsyncDisposable
{
    private const int MaxConnections = 4096;

    /// <summary>Kestrel's rate with a long grace, because a client may pause while it compresses or unpacks a layer.</summary>
    private static readonly MinDataRate MinRate = new(bytesPerSecond: 240, TimeSpan.FromMinutes(10));

    private readonly WebApplication _application;
    private readonly ILogger _logger;
    private readonly Uploads _uploads;
    private readonly Mirrors _mirrors;
    private readonly TokenEndpoint _tokens;
    private readonly AccessGate _gate;
    private readonly SearchEndpoint _search;
    private readonly ListEndpoints _lists;
    private readonly BlobEndpoints _blobs;
    private readonly UploadEndpoints _uploading;
    private readonly ManifestEndpoints _manifests;

    private RegistryApplication(
        IPEndPoint endpoint,
        string nodeId,
        IObjectStore store,
        RegistryStorage storage,
        Func<SslServerAuthenticationOptions> tls,
        TimeProvider time,
        ILoggerFactory loggers
    )
    {
        _logger = loggers.CreateLogger<RegistryApplication>();
        var catalog = new RegistryCatalog(store);
        var reader = new ContentReader(store, storage);
        var writer = new BlobWriter(store, nodeId, catalog, storage, time);
        _mirrors = new Mirrors(store, nodeId, catalog, storage, writer, loggers.CreateLogger<Mirrors>());
        var audit = storage.Member?.Audit ?? AuditTrail.None;
        _uploads = new Uploads(storage, time);
        _tokens = new TokenEndpoint(Settings, audit, time);
        _gate = new AccessGate(Settings, audit, time);
        _search = new SearchEndpoint(store, Settings, _tokens);
        _lists = new ListEndpoints(store, _gate);
        _blobs = new BlobEndpoints(store, catalog, _gate, reader, _mirrors);
        _uploading = new UploadEndpoints(store, catalog, _gate, writer, _uploads);
        _manifests = new ManifestEndpoints(store, catalog, _gate, reader, writer, _mirrors);

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddLogging();
        builder.Services.AddSingleton<IHostLifetime, NullHostLifetime>();
        var guard = new ListenerGuard(FairShare.OfNode(MaxConnections, parts: 8), time) { ReadAhead = 1 << 20 };
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.MaxRequestBodySize = null;
                (kestrel.Limits.MinRequestBodyDataRate, kestrel.Limits.MinResponseDataRate) = (MinRate, MinRate);
                kestrel.Listen(endpoint, listen =>
                {
                    // Blobs take up to twice as long over HTTP/2, which splits them into small frames.
                    listen.Protocols = HttpProtocols.Http1;
                    guard.CountConnections(listen);
                    listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(tls()) });
                });
            });
        guard.CountBuffers(builder);
        _application = builder.Build();
        _application.Run(ListenerGuard.CountRequests(RespondAsync));

        // The settings with the key that signs.
        ClusterRegistry Settings() =>
            store.View.Cluster is { Registry: { } registry } cluster
                ? registry with
                {
                    TokenKey = SigningKey.Of(cluster, registry.TokenKey),
                }
                : new ClusterRegistry();
    }

    /// <summary>The port, also if it was chosen by the system.</summary>
    public int Port => new Uri(_application.Urls.First()).Port;

    /// <param name="nodeId">This manager's node ID.</param>
    /// <param name="tls">Returns the TLS options for a new connection.</param>
    /// <exception cref="IOException">The port is in use.</exception>
    public static async Task<RegistryApplication> StartAsync(
        IPEndPoint endpoint,
        string nodeId,
        IObjectStore store,
        RegistryStorage storage,
        Func<SslServerAuthenticationOptions> tls,
        TimeProvider time,
        ILoggerFactory loggers,
        CancellationToken cancellation
    )
    {
        var server = new RegistryApplication(endpoint, nodeId, store, storage, tls, time, loggers);
        try
        {
            await server._application.StartAsync(cancellation);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Deletes uploads that clients have abandoned.</summary>
    public void EndIdleUploads() => _uploads.EndIdle();

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
        _uploads.Dispose();
        _tokens.Dispose();
        _mirrors.Dispose();
    }

    private async Task RespondAsync(HttpContext context)
    {
        context.Response.Headers["Docker-Distribution-Api-Version"] = "registry/2.0";

        // Users choose the content, and the host is also that of the web page.
        (context.Response.Headers.XContentTypeOptions, context.Response.Headers.ContentSecurityPolicy) = ("nosniff", "sandbox");
        try
        {
            await RouteAsync(context);
        }
        catch (Exception) when (context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
        {
            // The client is gone, or notices that the response was cut off.
            context.Abort();
        }
        catch (Exception e)
        {
            await context.WriteErrorAsync(Translate(e));
        }
    }

    private Task RouteAsync(HttpContext context)
    {
        switch (context.Request.Path.Value)
        {
            case TokenEndpoint.Path:
                return _tokens.RespondAsync(context);
            case SearchEndpoint.Path:
                context.EnsureRead();
                return _search.RespondAsync(context);
        }

        var path = RegistryPath.Parse(context.Request.Path.Value ?? "");
        if (path.Resource is RegistryResource.Base or RegistryResource.Catalog or RegistryResource.Tags or RegistryResource.Referrers)
        {
            context.EnsureRead();
        }

        return path.Resource switch
        {
            RegistryResource.Base => BaseAsync(context),
            RegistryResource.Catalog => _lists.CatalogAsync(context),
            RegistryResource.Tags => _lists.TagsAsync(context, path),
            RegistryResource.Referrers => _lists.ReferrersAsync(context, path),
            RegistryResource.Blob => _blobs.RespondAsync(context, path),
            RegistryResource.Uploads => _uploading.BeginAsync(context, path),
            RegistryResource.Upload => _uploading.RespondAsync(context, path),
            RegistryResource.Manifest => _manifests.RespondAsync(context, path),
            _ => throw new RegistryError(StatusCodes.Status404NotFound, "UNSUPPORTED", "no such endpoint"),
        };
    }

    private async Task BaseAsync(HttpContext context)
    {
        _gate.AuthorizeBase(context);
        context.Response.ContentType = "application/json";
        await context.Response.Body.WriteAsync("{}"u8.ToArray(), context.RequestAborted);
    }

    private RegistryError Translate(Exception failure)
    {
        switch (failure)
        {
            case RegistryError error:
                return error;
            case ControlException refused:
                return new RegistryError(refused.Status, "DENIED", refused.Message);
            case NoLeaderException:
                return RegistryError.Unavailable(failure.Message);
            case Microsoft.AspNetCore.Http.BadHttpRequestException bad:
                return new RegistryError(bad.StatusCode, "UNSUPPORTED", bad.Message);
            case IOException when LinuxError.IsNoSpace(failure):
                LogNoSpace(failure.Message);
                return new RegistryError(StatusCodes.Status507InsufficientStorage, "UNAVAILABLE", "this manager's disk is full");
            default:
                LogFailed(failure);
                return new RegistryError(StatusCodes.Status500InternalServerError, "UNKNOWN", "internal error: see the manager's log");
        }
    }

    [LoggerMessage(3370, LogLevel.Error, "A request to the registry failed")]
    private partial void LogFailed(Exception failure);

    [LoggerMessage(3371, LogLevel.Warning, "The registry rejected an upload because the disk is full: {Reason}")]
    private partial void LogNoSpace(string reason);
}
