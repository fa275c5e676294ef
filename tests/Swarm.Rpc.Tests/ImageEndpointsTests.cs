using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Images;
using Swarm.Security.Tls;

namespace Swarm.Rpc.Tests;

/// <summary>Loading images from another node.</summary>
public sealed class ImageEndpointsTests : IAsyncLifetime, IImageContent
{
    private const string Manifest = "/v2/library/app/manifests/sha256:aa",
        Layer = "/v2/library/app/blobs/sha256:bb",
        ManifestType = "application/vnd.oci.image.manifest.v1+json";

    private readonly TestCluster _cluster = new();
    private readonly HashSet<string> _removed = [];
    private readonly RecordingServices _services = new();
    private string _address = "";

    public async ValueTask InitializeAsync() =>
        _address = await _cluster.ServeAsync(
            _cluster.Node("m1", NodeRole.Manager),
            _services.Offered with
            {
                Images = this,
            },
            new RpcServerOptions { Standing = (caller, _) => _removed.Contains(caller.NodeId) ? NodeStanding.Removed : NodeStanding.Good }
        );

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    public ValueTask<ImageContent?> OpenManifestAsync(string digest, CancellationToken cancellation) =>
        ValueTask.FromResult(digest == "sha256:aa" ? new ImageContent(new MemoryStream("{}"u8.ToArray()), ManifestType) : null);

    public ValueTask<ImageContent?> OpenBlobAsync(string digest, CancellationToken cancellation) =>
        ValueTask.FromResult(OpenStored(digest) ?? (digest == "sha256:cc" ? Content("forwarded") : null));

    public ImageContent? OpenStored(string digest) => digest == "sha256:bb" ? Content("layer") : null;

    [Fact]
    public async Task Managers_can_ask_for_content_that_is_not_forwarded()
    {
        using var client = Worker("w1");
        Assert.Equal("forwarded", await client.GetStringAsync("/v2/library/app/blobs/sha256:cc", _cluster.Token));
        Assert.Equal("layer", await client.GetStringAsync("/v2/_stored/blobs/sha256:bb", _cluster.Token));
        using var missing = await client.GetAsync("/v2/_stored/blobs/sha256:cc", _cluster.Token);
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
    }

    [Fact]
    public async Task Nodes_can_read_content_whole_and_in_ranges()
    {
        using var client = Worker("w1");
        using var manifest = await client.GetAsync(Manifest, _cluster.Token);
        Assert.Equal(ManifestType, manifest.Content.Headers.ContentType?.MediaType);
        Assert.Equal("{}", await manifest.Content.ReadAsStringAsync(_cluster.Token));
        Assert.Equal("layer", await client.GetStringAsync(Layer, _cluster.Token));

        using var rest = await GetFromAsync(client, 2);
        Assert.Equal(HttpStatusCode.PartialContent, rest.StatusCode);
        Assert.Equal(new ContentRangeHeaderValue(2, 4, 5), rest.Content.Headers.ContentRange);
        Assert.Equal("yer", await rest.Content.ReadAsStringAsync(_cluster.Token));
        using var beyond = await GetFromAsync(client, 5);
        Assert.Equal(HttpStatusCode.RequestedRangeNotSatisfiable, beyond.StatusCode);

        using var head = await client.SendAsync(Request(HttpMethod.Head, Layer), _cluster.Token);
        Assert.Equal((HttpStatusCode.OK, 5), (head.StatusCode, head.Content.Headers.ContentLength));
    }

    [Theory]
    [InlineData("/v2/app/manifests/sha256:bb", "MANIFEST_UNKNOWN")]
    [InlineData("/v2/app/manifests/latest", "MANIFEST_UNKNOWN")]
    [InlineData("/v2/app/blobs/sha256:aa", "BLOB_UNKNOWN")]
    public async Task Unknown_content_is_reported_as_registries_do(string path, string code)
    {
        using var client = Worker("w1");
        using var response = await client.GetAsync(path, _cluster.Token);
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.StartsWith($$"""{"errors":[{"code":"{{code}}",""", await response.Content.ReadAsStringAsync(_cluster.Token));
    }

    [Fact]
    public async Task Only_nodes_of_the_cluster_can_read_content()
    {
        using var client = Worker("w1");
        Assert.Equal("layer", await client.GetStringAsync(Layer, _cluster.Token));
        _removed.Add("w1");
        using var removed = await client.GetAsync(Layer, _cluster.Token);
        Assert.Equal(HttpStatusCode.Forbidden, removed.StatusCode);
        Assert.Contains("w1 was removed", await removed.Content.ReadAsStringAsync(_cluster.Token));

        var stranger = new PeerChannel(
            _address,
            PeerTls.Joining(_cluster.Root, TimeProvider.System),
            TimeProvider.System,
            RpcLimits.ConnectTimeout,
            RpcLimits.MaxCallSize
        );
        using var refused = await stranger.Http.SendAsync(Request(HttpMethod.Get, $"https://{_address}{Layer}"), _cluster.Token);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        stranger.Release();
    }

    [Fact]
    public async Task Sources_are_the_nodes_that_a_manager_names()
    {
        _services.Holders = [new ImageHolder { NodeId = "m1", Address = _address }];
        var found = await Sources(("m1", _address)).ConnectAsync("sha256:aa", _cluster.Token).ToListAsync(_cluster.Token);
        using var node = Assert.Single(found);
        Assert.Equal("{}", await node.GetStringAsync(Manifest, _cluster.Token));

        // Without a manager, images come from their registry.
        Assert.Empty(await Sources().ConnectAsync("sha256:aa", _cluster.Token).ToListAsync(_cluster.Token));
    }

    [Fact]
    public async Task Holder_with_an_invalid_address_is_skipped()
    {
        _services.Holders =
        [
            new ImageHolder { NodeId = "w3", Address = "127.0.0.1:port" },
            new ImageHolder { NodeId = "m1", Address = _address },
        ];
        using var node = Assert.Single(await Sources(("m1", _address)).ConnectAsync("sha256:aa", _cluster.Token).ToListAsync());
        Assert.Equal("{}", await node.GetStringAsync(Manifest, _cluster.Token));
    }

    [Fact]
    public async Task No_tag_is_found_without_a_manager() =>
        Assert.Equivalent(new Work.FindImageResponse(), await Sources().FindTagAsync("shop:1", _cluster.Token));

    private ImageSources Sources(params (string NodeId, string Address)[] managers) =>
        new(
            _cluster.Channels(_cluster.Node("w2", NodeRole.Worker)),
            _cluster.Book(managers),
            new Random(1),
            TimeProvider.System,
            NullLogger<ImageSources>.Instance
        );

    private HttpClient Worker(string id) => _cluster.Channels(_cluster.Node(id, NodeRole.Worker)).Connect(_address, "m1");

    private Task<HttpResponseMessage> GetFromAsync(HttpClient client, int from)
    {
        var request = Request(HttpMethod.Get, Layer);
        request.Headers.Range = new RangeHeaderValue(from, null);
        return client.SendAsync(request, _cluster.Token);
    }

    private static HttpRequestMessage Request(HttpMethod method, string url) =>
        new(method, url) { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static ImageContent Content(string text) => new(new MemoryStream(Encoding.UTF8.GetBytes(text)), "application/octet-stream");
}
