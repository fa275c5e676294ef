using System.Net;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>A repository whose quota holds three images, on two managers.</summary>
public sealed class EvictionTests : IAsyncLifetime
{
    private const string App = "open/app";
    private const int LayerSize = 10_000;

    private Managers _managers = null!;
    private HttpClient _client = null!;

    private StoreView View => _managers.Store.View;

    public async ValueTask InitializeAsync()
    {
        _client = (_managers = await Managers.StartAsync(count: 2)).Client();
        await ChangeAsync(cluster => cluster with { CleansUp = true, Registry = cluster.Registry! with { Quota = LayerSize * 7 / 2 } });
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _managers.DisposeAsync();
    }

    [Fact]
    public async Task Push_evicts_the_oldest_image_without_a_tag_that_no_service_needs()
    {
        string[] images = [await PushAsync('a'), await PushAsync('b'), await PushAsync('c')];
        var spec = new ServiceSpec { Task = new() { Container = new() { Image = $"registry/{App}@{images[0]}" } } };
        await _managers.Store.CommitAsync(new StoreTransaction().Create(new Service { Id = "s", Spec = spec }), default);

        await PushAsync('d');

        Assert.Equal([true, false, true], images.Select(Has));
        Assert.Empty(await HoldersAfterDeletionsAsync('b'));
    }

    [Fact]
    public async Task Tags_beyond_the_number_give_way_at_once()
    {
        await ChangeAsync(cluster => cluster with { Registry = cluster.Registry! with { KeptTags = 2 } });

        foreach (var name in "abcdefg")
        {
            await PushAsync(name, tag: $"{name}");
        }

        Assert.Equal(["e", "f", "g"], View.RegistryTags.Select(tag => tag.Name).Order());
    }

    [Theory]
    [InlineData("the cleanup is off")]
    [InlineData("they wait for their index")]
    public async Task Push_is_refused_and_all_images_stay_if(string reason)
    {
        var tag = reason == "they wait for their index" ? "" : "latest";
        string[] images = [await PushAsync('a', tag), await PushAsync('b', tag), await PushAsync('c', tag)];
        await ChangeAsync(cluster => cluster with { CleansUp = reason != "the cleanup is off" });

        using var refused = await _client.PostAsync(
            $"/v2/{App}/blobs/uploads/?digest={DigestOf(Layer('d'))}",
            new ByteArrayContent(Layer('d'))
        );

        Assert.Equal("DENIED", await refused.ErrorCodeAsync());
        Assert.All(images, image => Assert.True(Has(image)));
    }

    [Fact]
    public async Task Image_that_a_push_has_asked_for_stays_for_its_index()
    {
        string[] images = [await PushAsync('a'), await PushAsync('b'), await PushAsync('c')];
        await AskAsync($"manifests/{images[0]}");

        await PushAsync('d');

        Assert.Equal([true, false, true], images.Select(Has));
    }

    [Fact]
    public async Task Layer_that_a_push_has_asked_for_outlasts_its_image()
    {
        var first = await PushAsync('a');
        await AskAsync($"blobs/{DigestOf(Layer('a'))}");
        string[] images = [first, await PushAsync('b'), await PushAsync('c')];

        await _client.PushBlobAsync(App, Layer('d'));

        Assert.Equal([false, false, true], images.Select(Has));
        Assert.Equal(["m1", "m2"], await HoldersAfterDeletionsAsync('a'));
    }

    [Fact]
    public async Task Removal_of_the_last_tag_frees_the_quota_and_the_disks()
    {
        var room = RegistryCatalog.RoomOf(View, App);
        await PushAsync('a', tag: "1");
        await PushAsync('a', tag: "2");
        await RemoveAsync("1");
        Assert.Equal(["m1", "m2"], await HoldersAfterDeletionsAsync('a'));

        await RemoveAsync("2");

        Assert.Equal(room, RegistryCatalog.RoomOf(View, App));
        Assert.Empty(await HoldersAfterDeletionsAsync('a'));
    }

    [Fact]
    public async Task Index_takes_the_images_that_have_no_tag_of_their_own()
    {
        string[] images = [await PushAsync('a', tag: ""), await PushAsync('b', tag: "arm")];
        const string type = "application/vnd.oci.image.index.v1+json";
        var entries = images.Select(image =>
            $$"""{"mediaType":"{{ManifestType}}","digest":"{{image}}","size":{{View.RegistryBlobs.Find(image)!.Size}}}"""
        );
        var index = Bytes($$"""{"schemaVersion":2,"mediaType":"{{type}}","manifests":[{{string.Join(',', entries)}}]}""");
        Assert.Equal(HttpStatusCode.Created, (await _client.PutManifestAsync(App, "all", index, type)).StatusCode);
        _managers.Time.Advance(TimeSpan.FromDays(1));
        Assert.False(await new RegistryRemoval(_managers.Store).TryEvictAsync(_ => true, default));

        await RemoveAsync("all");

        Assert.Equal([false, true], images.Select(Has));
    }

    [Fact]
    public async Task Removal_that_was_decided_before_a_push_does_not_take_its_layer()
    {
        await PushAsync('a');
        var (removal, manifest) = (new StoreTransaction(), View.RegistryManifests.Single());
        RegistryCatalog.Unlink(removal, View.RegistryBlobs.Find(DigestOf(Layer('a')))!, [App]);

        Assert.Null(await new RegistryCatalog(_managers.Store).PutManifestAsync(manifest, "other", default));

        Assert.Equal(CommitStatus.Conflict, (await _managers.Store.CommitAsync(removal, default)).Status);
    }

    [Fact]
    public async Task File_that_is_being_stored_again_outlasts_its_old_record()
    {
        await PushAsync('a');
        var request = RegistryReplication.RequestFor(View, DigestOf(Layer('a')))!;
        await _managers.Storage("m2").StoreBlobAsync(request, default);

        await RemoveAsync("latest");

        Assert.Equal(["m2"], await HoldersAfterDeletionsAsync('a'));
    }

    private static byte[] Layer(char name) => Bytes(new string(name, LayerSize));

    private bool Has(string image) => RegistryCatalog.FindManifest(View, App, image) is not null;

    private async Task AskAsync(string path)
    {
        using var response = await _client.SendAsync(new HttpRequestMessage(HttpMethod.Head, $"/v2/{App}/{path}"));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private async Task RemoveAsync(string tag) => Assert.True(await new RegistryRemoval(_managers.Store).RemoveAsync(App, tag, default));

    private Task<CommitResult> ChangeAsync(Func<Cluster, Cluster> change) =>
        _managers.Store.CommitAsync(new StoreTransaction().Update(change(View.Cluster!)), default);

    private async Task<string> PushAsync(char name, string tag = "latest")
    {
        var digest = await _client.PushImageAsync(App, tag, new string(name, LayerSize));
        Assert.Equal(["m1", "m2"], await HoldersAfterDeletionsAsync(name));
        _managers.Time.Advance(TimeSpan.FromSeconds(1));
        return digest;
    }

    private async Task<IEnumerable<string>> HoldersAfterDeletionsAsync(char name)
    {
        await _managers.Storage("m1").FollowDeletionsAsync(default);
        await _managers.Storage("m2").FollowDeletionsAsync(default);
        return _managers.HoldersOf(DigestOf(Layer(name)));
    }
}
