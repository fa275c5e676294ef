using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Swarm.Registry;

namespace Swarm.Tests;

/// <summary>
/// A registry on this machine's loopback that also acts as a proxy for <see cref="Host"/>. So a node takes it for one outside the lab,
/// although no request leaves this machine.
/// </summary>
internal sealed class ProxiedRegistry : IAsyncDisposable
{
    /// <summary>An address for documentation (RFC 5737).</summary>
    public const string Host = "203.0.113.7:5000";

    private readonly WebApplication _application;

    public ProxiedRegistry()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _application = builder.Build();
        _application.Run(RespondAsync);
    }

    public string Url => _application.Urls.First();

    /// <summary>Manifests and blobs by tag or digest.</summary>
    public ConcurrentDictionary<string, byte[]> Content { get; } = new() { [""] = [] };

    /// <summary>The GET requests for content: tag or digest, and the Range header.</summary>
    public ConcurrentQueue<string> Downloads { get; } = [];

    /// <summary>The second half of a response is sent after this.</summary>
    public Task SecondHalf { get; set; } = Task.CompletedTask;

    /// <summary>The required Authorization header, if any.</summary>
    public string? Login { get; set; }

    public Task StartAsync() => _application.StartAsync();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    public Descriptor Add(byte[] blob)
    {
        Content[Digest.Of(blob).ToString()] = blob;
        return new Descriptor { Digest = Digest.Of(blob).ToString(), Size = blob.Length };
    }

    private async Task RespondAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var name = request.Path.Value!.Split('/')[^1];
        if (Login is not null && request.Headers.Authorization != Login)
        {
            response.StatusCode = StatusCodes.Status401Unauthorized;
            response.Headers.WWWAuthenticate = "Basic realm=\"test\"";
            return;
        }

        if (!Content.TryGetValue(name, out var content))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            await response.WriteAsync("""{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "no such tag"}]}""");
            return;
        }

        response.Headers["Docker-Content-Digest"] = Digest.Of(content).ToString();
        if (name.Length == 0 || HttpMethods.IsHead(request.Method))
        {
            return;
        }

        Downloads.Enqueue($"{name} {request.Headers.Range}".TrimEnd());
        if (request.GetTypedHeaders().Range?.Ranges.Single().From is { } from)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = $"bytes {from}-{content.Length - 1}/{content.Length}";
            content = content[(int)from..];
        }

        response.ContentLength = content.Length;
        await response.Body.WriteAsync(content.AsMemory(0, content.Length / 2));
        await SecondHalf.WaitAsync(context.RequestAborted);
        await response.Body.WriteAsync(content.AsMemory(content.Length / 2));
    }
}
