using System.Net;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Registry;
using Swarm.Store;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>Whoever knows the digest of a private layer cannot get the layer.</summary>
public sealed class PrivateLayerTests : IAsyncLifetime
{
    private const string Mirrored = "mirror/other/open/app",
        Elsewhere = ""","urls":["http://127.0.0.1:1/x"]""";

    private static readonly string Private = DigestOf(Bytes("private"));

    private Managers _other = null!;
    private Managers _managers = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        (_other, _managers) = (await Managers.StartAsync(), await Managers.StartAsync());
        _client = _managers.Client();
        using var other = _other.Client();
        var mirror = new RegistryMirror { Name = "other", Host = other.BaseAddress!.Authority };
        await _managers.Control.EnableAsync(new ClusterRegistry { Mirrors = [mirror] }, default);
        await _managers.Control.GrantAsync(ClusterRegistry.Anonymous, "mirror/*", RegistryAccess.Pull, default);
        using var bob = await _managers.LogInAsync("bob", "priv/real");
        await bob.PushImageAsync("priv/real", "1", "private");
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _managers.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Theory]
    [InlineData(LinkProof.Announced)]
    [InlineData(LinkProof.Unknown)]
    public async Task Mirror_serves_a_layer_only_after_the_other_registry_has_sent_it(LinkProof proof)
    {
        using var other = _other.Client();
        var manifest = await ManifestAsync(other, Elsewhere);
        Assert.Equal(HttpStatusCode.Created, (await other.PutManifestAsync("open/app", "1", manifest)).StatusCode);
        Assert.Equal(manifest, await _client.GetByteArrayAsync($"/v2/{Mirrored}/manifests/1"));
        await _client.GetByteArrayAsync($"/v2/{Mirrored}/blobs/{DigestOf(Bytes("{}"))}");
        await SetProofAsync(Private, proof);

        Assert.Equal(HttpStatusCode.NotFound, (await _client.GetAsync($"/v2/{Mirrored}/blobs/{Private}")).StatusCode);
        var mount = await _client.PostAsync($"/v2/open/mine/blobs/uploads/?mount={Private}&from={Mirrored}", null);
        Assert.Equal(HttpStatusCode.Accepted, mount.StatusCode);
        Assert.False(NodesGet(manifest));

        await other.PushBlobAsync("open/app", Bytes("private"));
        Assert.Equal("private", await _client.GetStringAsync($"/v2/{Mirrored}/blobs/{Private}"));
        Assert.True(NodesGet(manifest));
    }

    [Fact]
    public async Task Layer_that_an_earlier_version_has_mirrored_is_served_without_the_other_registry()
    {
        using var other = _other.Client();
        await other.PushImageAsync("open/app", "1", "public");
        var layer = DigestOf(Bytes("public"));
        await _client.GetByteArrayAsync($"/v2/{Mirrored}/manifests/1");
        await _client.GetByteArrayAsync($"/v2/{Mirrored}/blobs/{layer}");
        await SetProofAsync(layer, LinkProof.Unknown);
        await _other.DisposeAsync();
        Assert.Equal("public", await _client.GetStringAsync($"/v2/{Mirrored}/blobs/{layer}"));
    }

    [Fact]
    public async Task Size_that_a_mirrored_manifest_states_does_not_spoil_a_later_push()
    {
        var digest = DigestOf(Bytes("later"));
        await new RegistryCatalog(_managers.Store).AddBlobAsync(Mirrored, digest, 99, holders: [], default);
        await _client.PushBlobAsync("open/app", Bytes("later"));
        Assert.Equal(5, _managers.Store.View.RegistryBlobs.Find(digest)!.SizeIn("open/app"));
    }

    [Fact]
    public async Task Nodes_do_not_get_an_image_whose_layer_is_elsewhere()
    {
        var manifest = await ManifestAsync(_client, Elsewhere);
        Assert.Equal(HttpStatusCode.Created, (await _client.PutManifestAsync("open/app", "1", manifest)).StatusCode);
        Assert.False(NodesGet(manifest));
    }

    [Theory]
    [InlineData($"\"mediaType\":\"{ManifestType}\",")]
    [InlineData($"\"mediaType\":\"{ManifestType}\",\"urls\":[\"http://127.0.0.1:1/x\"],")]
    [InlineData("\"mediaType\":\"application/x-layer\",\"platform\":{\"os\":\"linux\"},")]
    [InlineData("")]
    public async Task Index_cannot_name_a_manifest_that_was_refused(string fields)
    {
        var manifest = await ManifestAsync(_client, "");
        Assert.Equal("MANIFEST_BLOB_UNKNOWN", await (await _client.PutManifestAsync("open/app", "1", manifest)).ErrorCodeAsync());
        Assert.Empty(_managers.HoldersOf(DigestOf(manifest)));

        await _client.PushBlobAsync("open/app", manifest);
        Assert.Equal("MANIFEST_BLOB_UNKNOWN", await (await PutIndexAsync(fields, manifest)).ErrorCodeAsync());
        Assert.False(NodesGet(manifest));
    }

    [Fact]
    public async Task Index_of_a_build_cache_may_name_layers()
    {
        await _client.PushBlobAsync("open/app", Bytes("layer"));
        var response = await PutIndexAsync($"\"mediaType\":\"{MediaTypes.OciLayerGzip}\",", Bytes("layer"));
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
    }

    [Theory]
    [InlineData("text/html", 2)]
    [InlineData("image/svg+xml", 2)]
    [InlineData(@"application/json\n", 2)]
    [InlineData(ManifestType, -5)]
    public async Task Manifest_that_could_not_be_served_safely_is_refused(string type, int size)
    {
        var config = await _client.PushBlobAsync("open/app", Bytes("{}"));
        var manifest = $$"""{"schemaVersion":2,"mediaType":"{{type}}","config":{"digest":"{{config}}","size":{{size}}},"layers":[]}""";
        var response = await _client.PutAsync("/v2/open/app/manifests/1", new ByteArrayContent(Bytes(manifest)));
        Assert.Equal("MANIFEST_INVALID", await response.ErrorCodeAsync());
        Assert.Equal(["nosniff"], response.Headers.GetValues("X-Content-Type-Options"));
    }

    [Theory]
    [InlineData(3 << 20, HttpStatusCode.Created)]
    [InlineData(5 << 20, HttpStatusCode.RequestEntityTooLarge)]
    public async Task Large_manifest_is_read_up_to_its_limit(int padding, HttpStatusCode status)
    {
        var manifest = await ManifestAsync(_client, Elsewhere + new string(' ', padding));
        Assert.Equal(status, (await _client.PutManifestAsync("open/app", "1", manifest)).StatusCode);
        _client.DefaultRequestHeaders.TransferEncodingChunked = true;
        Assert.Equal(status, (await _client.PutManifestAsync("open/app", "2", manifest)).StatusCode);
    }

    /// <summary>Pushes a configuration, and returns a manifest with it and the private layer.</summary>
    private static async Task<byte[]> ManifestAsync(HttpClient client, string layerFields) =>
        Bytes(
            $$"""
            {"schemaVersion":2,"mediaType":"{{ManifestType}}",
            "config":{"digest":"{{await client.PushBlobAsync("open/app", Bytes("{}"))}}","size":2},
            "layers":[{"digest":"{{Private}}","size":7 {{layerFields}} }]}
            """
        );

    private Task<HttpResponseMessage> PutIndexAsync(string fields, byte[] entry)
    {
        var index = $$"""{"schemaVersion":2,"manifests":[{ {{fields}} "digest":"{{DigestOf(entry)}}","size":{{entry.Length}} }]}""";
        return _client.PutManifestAsync("open/app", "index", Bytes(index), MediaTypes.OciIndex);
    }

    private bool NodesGet(byte[] manifest) => _managers.Storage("m1").MayShare(FetchedManifest.Of(manifest));

    private async Task SetProofAsync(string digest, LinkProof proof)
    {
        var blob = _managers.Store.View.RegistryBlobs.Find(digest)!;
        var links = blob.Repositories.Replace(blob.LinkOf(Mirrored)!, blob.LinkOf(Mirrored)! with { Proof = proof });
        await _managers.Store.CommitAsync(new StoreTransaction().Update(blob with { Repositories = links }), default);
    }
}
