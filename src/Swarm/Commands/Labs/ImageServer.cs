using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Swarm.Compose;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Registry;
using Swarm.Rpc.Hosting;

namespace Swarm.Commands.Labs;

/// <summary>Serves <see cref="MachineProtocol"/> to the nodes of a lab: the images of all registries that this machine reaches.</summary>
/// <param name="login">Returns the credentials for a request that has none.</param>
/// <param name="log">Receives a line for each failed request.</param>
internal sealed class ImageServer(
    RegistryClient client,
    BlobCache cache,
    Func<ImageReference, RegistryCredentials?> login,
    Action<string> log
)
{
    /// <summary>Allows for three downloads and a query on each node of the largest lab.</summary>
    public const int MaxConnections = 1024;

    /// <summary>The shortest life of a token, by its specification. A logout takes effect after this time at the latest.</summary>
    private static readonly TimeSpan TokenLife = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Name, string Login), (CachedRepository Repository, long Opened)> _open = [];

    /// <summary>Listens at a Unix socket until the result is disposed.</summary>
    public async Task<IAsyncDisposable> StartAsync(string socket, CancellationToken cancellation)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = "/" });
        builder.Services.AddLogging();
        builder.Services.AddSingleton<IHostLifetime, NullHostLifetime>();
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Limits.MaxConcurrentConnections = MaxConnections;
                kestrel.Limits.MinResponseDataRate = null; // a node may be paused, or have a slow disk
                kestrel.ListenUnixSocket(socket);
            });
        var application = builder.Build();
        application.Run(RespondAsync);
        File.Delete(socket); // left by a killed process
        await application.StartAsync(cancellation);

        // Whoever connects pulls with this user's logins.
        File.SetUnixFileMode(socket, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return application;
    }

    private async Task RespondAsync(HttpContext context)
    {
        try
        {
            await RouteAsync(context);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The node no longer waits.
        }
        catch (Exception e)
        {
            var isExpected = e is RegistryException or IOException or InvalidDataException or ComposeException or EngineException;
            log($"{context.Request.Path}: {(isExpected ? e.Message : e)}");
            if (context.Response.HasStarted)
            {
                context.Abort(); // the node asks for the rest, and gets the error then
                return;
            }

            context.Response.Clear();
            context.Response.StatusCode = (int)MachineProtocol.Failed;
            context.Response.Headers[MachineProtocol.FaultHeader] = ((e as RegistryException)?.Fault ?? RegistryFault.Server).ToString();
            await context.Response.WriteAsync(
                e is RegistryException ? e.Message : $"the lab's machine cannot pull: {Linux.DiskFull.Text(e)}",
                context.RequestAborted
            );
        }
    }

    private async Task RouteAsync(HttpContext context)
    {
        var (response, cancellation) = (context.Response, context.RequestAborted);
        var credentials = MachineProtocol.Credentials(context.Request.Headers.Authorization);
        switch (HttpMethods.IsGet(context.Request.Method) ? context.Request.Path.Value?.Split('/') : null)
        {
            case ["", "v2", var host, MachineProtocol.Login] when credentials is not null:
                await response.WriteAsync(await client.LogInAsync(host, credentials, cancellation), cancellation);
                break;
            case ["", "v2", .. var name, "manifests", var reference]:
                var manifest = await Open(name, context).GetManifestAsync(reference, cancellation);
                response.ContentType = manifest.MediaType;
                await response.Body.WriteAsync(manifest.Content, cancellation);
                break;
            case ["", "v2", .. var name, "blobs", var digest]:
                await SendBlobAsync(context, Open(name, context), digest);
                break;
            case ["", "v2", .. var name, "tags", "list"]:
                await SendTagsAsync(response, await Open(name, context).ListTagsAsync(cancellation));
                break;
            default:
                throw new RegistryException(RegistryFault.Invalid, "the lab's machine only serves pulls and logins");
        }
    }

    private CachedRepository Open(string[] name, HttpContext context)
    {
        foreach (var old in _open.Where(entry => TimeProvider.System.GetElapsedTime(entry.Value.Opened) > TokenLife))
        {
            _open.TryRemove(old);
        }

        var (repository, header) = (ImageReference.Parse(string.Join('/', name)), context.Request.Headers.Authorization);
        var credentials = MachineProtocol.Credentials(header);
        var fresh = new CachedRepository(client, cache, () =>
            client.Sources(repository.Host, repository.Path, credentials ?? login(repository))
        );
        return _open.GetOrAdd((repository.Canonical, $"{header}"), (fresh, TimeProvider.System.GetTimestamp())).Repository;
    }

    private static Task SendBlobAsync(HttpContext context, CachedRepository repository, string digest)
    {
        var response = context.Response;
        var size = long.Parse(context.Request.Query[MachineProtocol.SizeParameter].ToString(), CultureInfo.InvariantCulture);
        var from = context.Request.GetTypedHeaders().Range?.Ranges.FirstOrDefault()?.From ?? 0;
        response.ContentLength = size - from;
        if (from > 0)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = string.Create(CultureInfo.InvariantCulture, $"bytes {from}-{size - 1}/{size}");
        }

        return repository.SendBlobAsync(
            new Descriptor { Digest = digest, Size = size },
            from,
            bytes => response.Body.WriteAsync(bytes, context.RequestAborted).AsTask(),
            context.RequestAborted
        );
    }

    private static async Task SendTagsAsync(HttpResponse response, IReadOnlyList<string> tags)
    {
        await using var json = new Utf8JsonWriter(response.Body);
        json.WriteStartObject();
        json.WriteStartArray("tags");
        foreach (var tag in tags)
        {
            json.WriteStringValue(tag);
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}
