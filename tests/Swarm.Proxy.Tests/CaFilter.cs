using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Swarm.Proxy.Backends;

namespace Swarm.Proxy.Tests;

/// <summary>
/// Stands before pebble. It records requests, fails chosen ones, and adds the renewal information that Debian's pebble lacks.
/// </summary>
internal sealed class CaFilter(Pebble pebble) : IAsyncDisposable
{
    private const int Port = 14001;

    private readonly Uri _pebble = new(pebble.Directory);
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, SslOptions = TaskDialer.TlsOptions(null) });
    private WebApplication _server = null!;

    internal string Directory => $"https://{_pebble.Host}:{Port}/dir";

    /// <summary>The requests that succeeded, as their path, a space and their payload.</summary>
    internal ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Returns a status with which a request fails, or <c>null</c>.</summary>
    internal Func<string, int?> Refuse { get; set; } = _ => null;

    internal (DateTimeOffset Start, DateTimeOffset End) Window { get; set; }

    internal Task StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var certificate = X509Certificate2.CreateFromPem(pebble.Roots, pebble.Roots);
        builder.WebHost.UseKestrel(kestrel =>
            kestrel.Listen(System.Net.IPAddress.Parse(_pebble.Host), Port, listen => listen.UseHttps(certificate))
        );
        _server = builder.Build();
        _server.Run(RespondAsync);
        return _server.StartAsync();
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _server.DisposeAsync();
    }

    private async Task RespondAsync(HttpContext context)
    {
        var (path, body) = (context.Request.Path.Value!, await new StreamReader(context.Request.Body).ReadToEndAsync());
        var payload = body.Length > 0 ? Base64Url.DecodeFromChars((string?)JsonNode.Parse(body)!["payload"]) : [];
        var line = $"{path} {Encoding.UTF8.GetString(payload)}";
        if (Refuse(line) is { } status)
        {
            context.Response.StatusCode = status;
            return;
        }

        var answer = $$$"""{"suggestedWindow": {"start": "{{{Window.Start:O}}}", "end": "{{{Window.End:O}}}"}}""";
        if (!path.StartsWith("/advice/", StringComparison.Ordinal))
        {
            answer = await ForwardAsync(context, body);
        }

        if (path == "/dir")
        {
            var directory = JsonNode.Parse(answer)!;
            directory["renewalInfo"] = $"https://{context.Request.Host}/advice";
            answer = directory.ToJsonString();
        }

        if (context.Response.StatusCode < 300)
        {
            Requests.Enqueue(line);
        }

        await context.Response.WriteAsync(answer);
    }

    private async Task<string> ForwardAsync(HttpContext context, string body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), new Uri(_pebble, context.Request.Path.Value));
        request.Content = body.Length > 0 ? new StringContent(body) { Headers = { ContentType = new("application/jose+json") } } : null;
        request.Headers.Host = context.Request.Host.Value;
        request.Headers.UserAgent.ParseAdd(context.Request.Headers.UserAgent);
        using var response = await _client.SendAsync(request);
        (context.Response.StatusCode, context.Response.ContentType) = ((int)response.StatusCode, $"{response.Content.Headers.ContentType}");
        foreach (var (name, values) in response.Headers.Where(one => one.Key is "Location" or "Replay-Nonce"))
        {
            context.Response.Headers[name] = values.Single();
        }

        return await response.Content.ReadAsStringAsync();
    }
}
