using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Swarm.Model;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>What a mirror asks of a registry that pauses in the middle of a layer, and what its clients get meanwhile.</summary>
public sealed class SlowUpstreamTests : IAsyncLifetime
{
    private const string Tag = "/v2/mirror/slow/app/manifests/v1";

    private static readonly string Digest = DigestOf(Bytes("firstlast")),
        Layer = $"/v2/mirror/slow/app/blobs/{Digest}";

    private readonly TaskCompletionSource<string> _rest = new();
    private readonly ConcurrentQueue<string> _requests = new();
    private WebApplication _upstream = null!;
    private Managers _managers = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _upstream = builder.Build();
        _upstream.Run(RespondAsync);
        await _upstream.StartAsync();
        _managers = await Managers.StartAsync();
        _client = _managers.Client();
        var mirror = new RegistryMirror { Name = "slow", Host = new Uri(_upstream.Urls.Single()).Authority };
        await _managers.Control.EnableAsync(new ClusterRegistry { Mirrors = [mirror] }, default);
        await _managers.Control.GrantAsync(ClusterRegistry.Anonymous, "mirror/*", RegistryAccess.Pull, default);
        await _client.GetStringAsync(Tag);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _managers.DisposeAsync();
        await _upstream.DisposeAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Layer_is_passed_on_while_it_arrives_and_is_fetched_once(int from)
    {
        using var first = await ReadFirstPartAsync(from);
        var second = _client.GetStringAsync(Layer);
        _rest.SetResult("last");
        Assert.Equal(("last", "firstlast"), (await first.ReadToEndAsync(), await second));
        Assert.Equal("firstlast", await _client.GetStringAsync(Layer));
        Assert.Equal(["GET manifests", "GET blobs"], _requests);
    }

    [Fact]
    public async Task Damaged_layer_is_neither_completed_nor_stored()
    {
        using var body = await ReadFirstPartAsync(0);
        _rest.SetResult("lost");
        await Assert.ThrowsAnyAsync<IOException>(body.ReadToEndAsync);
        Assert.Empty(_managers.HoldersOf(Digest));
    }

    [Fact]
    public async Task Tag_that_has_not_moved_costs_no_pull()
    {
        _managers.Time.Advance(TimeSpan.FromMinutes(10));
        await _client.GetStringAsync(Tag);
        await _client.GetStringAsync(Tag);
        Assert.Equal(["GET manifests", "HEAD manifests"], _requests);
    }

    private async Task<StreamReader> ReadFirstPartAsync(int from)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Layer) { Headers = { Range = from > 0 ? new(from, null) : null } };
        var response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var (body, part) = (await response.Content.ReadAsStreamAsync(), new byte["first".Length - from]);
        await body.ReadExactlyAsync(part);
        Assert.Equal(Bytes("first"[from..]), part);
        return new StreamReader(body);
    }

    private async Task RespondAsync(HttpContext context)
    {
        if (context.Request.Path.Value!.Split('/') is not [_, _, "app", var kind, _])
        {
            return;
        }

        _requests.Enqueue($"{context.Request.Method} {kind}");
        if (kind == "blobs")
        {
            await context.Response.WriteAsync("first");
            await context.Response.WriteAsync(await _rest.Task.WaitAsync(context.RequestAborted));
            return;
        }

        var manifest = $$"""
            {"schemaVersion":2,"mediaType":"{{ManifestType}}",
            "config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"{{DigestOf(Bytes("{}"))}}","size":2},
            "layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":"{{Digest}}","size":9}]}
            """;
        (context.Response.ContentType, context.Response.Headers["Docker-Content-Digest"]) = (ManifestType, DigestOf(Bytes(manifest)));
        await context.Response.WriteAsync(manifest);
    }
}
