using System.Net;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>Requests that clients other than docker make.</summary>
public sealed class ClientHabitTests : IAsyncLifetime
{
    private Managers _managers = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync() => _client = (_managers = await Managers.StartAsync()).Client();

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _managers.DisposeAsync();
    }

    [Theory]
    [InlineData("team/a", "repository:team/b:pull,push repository:team/a:pull")]
    [InlineData("a%22%0A", "repository:team/b:pull,push")]
    public async Task Challenge_for_a_mount_names_its_source(string from, string scope)
    {
        using var response = await _client.PostAsync($"/v2/team/b/blobs/uploads/?mount={DigestOf([])}&from={from}", null);
        Assert.EndsWith($"scope=\"{scope}\"", $"{response.Headers.WwwAuthenticate}");
    }

    [Fact]
    public async Task Catalog_lists_what_the_user_may_pull()
    {
        using var owner = await _managers.LogInAsync("ann", "team/app");
        await owner.PushImageAsync("team/app", "v1");
        await _client.PushImageAsync("open/app", "v1");
        Assert.Equal(HttpStatusCode.Unauthorized, (await _client.GetAsync("/v2/_catalog")).StatusCode);
        foreach (var (user, listed) in new[] { ("", """["open/app"]"""), ("ann", """["open/app","team/app"]""") })
        {
            await _client.LogInAsync(user, Managers.Password, "registry:catalog:*");
            Assert.Equal(listed, $"{(await _client.JsonAsync("/v2/_catalog")).GetProperty("repositories")}");
        }
    }

    [Fact]
    public async Task Other_digest_algorithm_is_refused_before_the_upload()
    {
        using var response = await _client.PostAsync("/v2/open/app/blobs/uploads/?digest-algorithm=sha512", null);
        Assert.Equal("DIGEST_INVALID", await response.ErrorCodeAsync());
    }

    [Theory]
    [InlineData("\"size\":2")]
    [InlineData("\"size\":5")]
    public async Task Manifest_with_a_wrong_size_is_refused(string size)
    {
        await _client.PushImageAsync("open/app", "v1");
        var manifest = await _client.GetStringAsync("/v2/open/app/manifests/v1");
        using var response = await _client.PutManifestAsync("open/app", "v2", Bytes(manifest.Replace(size, size + "0")));
        Assert.Equal("MANIFEST_INVALID", await response.ErrorCodeAsync());
    }
}
