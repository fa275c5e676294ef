using System.Net;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>Manifests, tags and referrers, as in the OCI distribution specification.</summary>
public sealed class ManifestTests
{
    [Fact]
    public async Task Manifest_is_found_by_tag_and_by_digest()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        var digest = await client.PushImageAsync("open/app", "v1");
        foreach (var reference in new[] { "v1", digest })
        {
            using var response = await client.GetAsync($"/v2/open/app/manifests/{reference}");
            Assert.Equal(digest, response.Headers.GetValues("Docker-Content-Digest").Single());
            Assert.Equal(ManifestType, response.Content.Headers.ContentType?.MediaType);
            Assert.Equal(digest, DigestOf(await response.Content.ReadAsByteArrayAsync()));
        }
    }

    [Fact]
    public async Task Manifest_with_a_missing_layer_is_refused()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        var missing = DigestOf(Bytes("missing"));
        var manifest = Bytes($$"""{"schemaVersion":2,"config":{"digest":"{{missing}}","size":7},"layers":[]}""");
        using var response = await client.PutManifestAsync("open/app", "v1", manifest);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal("MANIFEST_BLOB_UNKNOWN", await response.ErrorCodeAsync());
        using var read = await client.GetAsync("/v2/open/app/manifests/v1");
        Assert.Equal("MANIFEST_UNKNOWN", await read.ErrorCodeAsync());
    }

    [Theory]
    [InlineData("not json")]
    [InlineData("""{"schemaVersion":1}""")]
    [InlineData("""{"schemaVersion":2,"config":{"digest":"md5:1"}}""")]
    [InlineData("""{"schemaVersion":2,"layers":[],"manifests":[]}""")]
    [InlineData("""{"schemaVersion":2,"mediaType":"application/vnd.oci.image.index.v1+json","manifests":[]}""")]
    public async Task Invalid_manifest_is_refused(string manifest)
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        using var response = await client.PutManifestAsync("open/app", "v1", Bytes(manifest));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal("MANIFEST_INVALID", await response.ErrorCodeAsync());
    }

    [Theory]
    [InlineData(500, 1, HttpStatusCode.Created)]
    [InlineData(501, 1, HttpStatusCode.BadRequest)]
    [InlineData(1, 100_000, HttpStatusCode.BadRequest)]
    public async Task Push_has_the_limits_of_a_pull(int layers, int annotations, HttpStatusCode status)
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        var parts = new List<string>();
        foreach (var blob in Enumerable.Range(0, layers + 1).Select(number => Bytes($"blob {number}")))
        {
            await client.PushBlobAsync("open/app", blob);
            parts.Add($$"""{"digest":"{{DigestOf(blob)}}","size":{{blob.Length}}}""");
        }

        var notes = string.Join(',', Enumerable.Range(0, annotations).Select(number => $"\"{number}\":\"\""));
        var manifest =
            $$"""{"schemaVersion":2,"annotations":{ {{notes}} },"config":{{parts[0]}},"layers":[{{string.Join(',', parts[1..])}}]}""";
        using var response = await client.PutManifestAsync("open/app", "v1", Bytes(manifest));
        Assert.Equal(status, response.StatusCode);
    }

    [Fact]
    public async Task Tags_are_listed_in_pages()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        foreach (var tag in new[] { "b", "c", "a" })
        {
            await client.PushImageAsync("open/app", tag);
        }

        using var first = await client.GetAsync("/v2/open/app/tags/list?n=2");
        Assert.Equal("""{"name":"open/app","tags":["a","b"]}""", await first.Content.ReadAsStringAsync());
        Assert.Equal("</v2/open/app/tags/list?n=2&last=b>; rel=\"next\"", first.Headers.GetValues("Link").Single());
        using var last = await client.GetAsync("/v2/open/app/tags/list?n=2&last=b");
        Assert.Equal("""{"name":"open/app","tags":["c"]}""", await last.Content.ReadAsStringAsync());
        Assert.False(last.Headers.Contains("Link"));
    }

    [Fact]
    public async Task Deleted_tag_leaves_the_manifest_and_a_deleted_manifest_no_tag()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        var digest = await client.PushImageAsync("open/app", "v1");
        await client.PushImageAsync("open/app", "v2");
        using var tag = await client.DeleteAsync("/v2/open/app/manifests/v1");
        Assert.Equal(HttpStatusCode.Accepted, tag.StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync($"/v2/open/app/manifests/{digest}")).StatusCode);
        using var manifest = await client.DeleteAsync($"/v2/open/app/manifests/{digest}");
        Assert.Equal(HttpStatusCode.Accepted, manifest.StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await client.GetAsync("/v2/open/app/manifests/v2")).StatusCode);
        Assert.Equal("""{"name":"open/app","tags":[]}""", await client.GetStringAsync("/v2/open/app/tags/list"));
    }

    [Fact]
    public async Task Blob_is_deleted_only_if_no_manifest_uses_it()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        var digest = await client.PushImageAsync("open/app", "v1");
        var layer = DigestOf(Bytes("layer"));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await client.DeleteAsync($"/v2/open/app/blobs/{layer}")).StatusCode);
        await client.DeleteAsync($"/v2/open/app/manifests/{digest}");
        Assert.Equal(HttpStatusCode.Accepted, (await client.DeleteAsync($"/v2/open/app/blobs/{layer}")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await client.GetAsync($"/v2/open/app/blobs/{layer}")).StatusCode);
    }

    [Fact]
    public async Task Referrers_can_be_filtered_by_type()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        var subject = await client.PushImageAsync("open/app", "v1");
        var fields = $$""","subject":{"digest":"{{subject}}","size":1},"artifactType":"test/signature","annotations":{"by":"me"}""";
        var signature = await client.PushImageAsync("open/app", "", "signature", fields);
        var all = await client.JsonAsync($"/v2/open/app/referrers/{subject}");
        var only = Assert.Single(all.GetProperty("manifests").EnumerateArray());
        Assert.Equal(signature, only.GetProperty("digest").GetString());
        Assert.Equal("test/signature", only.GetProperty("artifactType").GetString());
        Assert.Equal("me", only.GetProperty("annotations").GetProperty("by").GetString());
        using var others = await client.GetAsync($"/v2/open/app/referrers/{subject}?artifactType=test/other");
        Assert.Equal("artifactType", others.Headers.GetValues("OCI-Filters-Applied").Single());
        Assert.Contains("\"manifests\":[]", await others.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
