using System.Net;
using Swarm.Model;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>Images cached from another registry. Here, it is the registry of another cluster.</summary>
public sealed class MirrorTests : IAsyncLifetime
{
    private const string Manifest = "/v2/mirror/other/open/app/manifests/v1";

    private Managers _other = null!;
    private Managers _managers = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _other = await Managers.StartAsync();
        _managers = await Managers.StartAsync();
        _client = _managers.Client();
        using var other = _other.Client();
        var mirror = new RegistryMirror { Name = "other", Host = other.BaseAddress!.Authority };
        await _managers.Control.EnableAsync(new ClusterRegistry { Mirrors = [mirror] }, CancellationToken.None);
        await _managers.Control.GrantAsync(ClusterRegistry.Anonymous, "mirror/*", RegistryAccess.Pull, CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _managers.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task Image_is_fetched_once_and_kept()
    {
        var digest = await PushAsync("first");
        Assert.Equal(digest, DigestOf(await _client.GetByteArrayAsync(Manifest)));
        var layer = DigestOf(Bytes("first"));
        Assert.Equal("first", await _client.GetStringAsync($"/v2/mirror/other/open/app/blobs/{layer}"));
        await _other.DisposeAsync();
        _managers.Time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(digest, DigestOf(await _client.GetByteArrayAsync(Manifest)));
        Assert.Equal("first", await _client.GetStringAsync($"/v2/mirror/other/open/app/blobs/{layer}"));
    }

    [Fact]
    public async Task Moved_tag_is_noticed_after_ten_minutes()
    {
        var first = await PushAsync("first");
        Assert.Equal(first, DigestOf(await _client.GetByteArrayAsync(Manifest)));
        var second = await PushAsync("second");
        Assert.Equal(first, DigestOf(await _client.GetByteArrayAsync(Manifest)));
        _managers.Time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(second, DigestOf(await _client.GetByteArrayAsync(Manifest)));
    }

    [Fact]
    public async Task Engine_can_use_the_mirror_by_its_address()
    {
        var digest = await PushAsync("first");
        Assert.Equal(digest, DigestOf(await _client.GetByteArrayAsync("/mirror/other/v2/open/app/manifests/v1")));
    }

    [Fact]
    public async Task Missing_image_and_unknown_registry_are_not_found()
    {
        Assert.Equal(HttpStatusCode.NotFound, (await _client.GetAsync(Manifest)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _client.GetAsync("/v2/mirror/unknown/app/manifests/v1")).StatusCode);
    }

    [Fact]
    public async Task Mirrored_repository_rejects_pushes()
    {
        using var refused = await _client.PostAsync("/v2/mirror/other/open/app/blobs/uploads/", null);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
    }

    private async Task<string> PushAsync(string content)
    {
        using var other = _other.Client();
        return await other.PushImageAsync("open/app", "v1", content);
    }
}
