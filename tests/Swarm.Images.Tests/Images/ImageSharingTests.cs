using System.Text.Json.Nodes;
using Swarm.Images.Images;

namespace Swarm.Images.Tests.Images;

/// <summary>Images that nodes load from each other.</summary>
public sealed class ImageSharingTests
{
    private static readonly CancellationToken None = CancellationToken.None;

    [Fact]
    public async Task Image_is_loaded_by_digest_from_the_next_node_if_one_provides_wrong_content()
    {
        using var source = await ImageFixture.OpenAsync();
        using var fixture = await ImageFixture.OpenAsync();
        await source.LoadBusyboxAsync("app");
        var shared = source.Images.Sharing.Find("app")!;
        Assert.StartsWith("app:latest@sha256:", shared.Reference);
        using var liar = Serve(source.Images, forge: true);
        using var honest = Serve(source.Images, forge: false);
        Uri[] nodes = [new($"http://{liar.Host}"), new($"http://{honest.Host}")];
        fixture.Images.OtherNodes = (digest, _) =>
            nodes
                .Where(_ => shared.Reference.EndsWith(digest.ToString()))
                .Select(node => new HttpClient { BaseAddress = node })
                .ToAsyncEnumerable();

        var image = await fixture.Images.PullAsync(shared.Reference, null, null, None);

        Assert.Equal(source.Images.Find("app")!.Id, image.Id);
        Assert.Equal(image.Id, fixture.Images.Find(shared.Reference)!.Id);
        Assert.NotEmpty(liar.Requests);
        Assert.Empty(image.RepoTags);
        Assert.NotNull(fixture.Images.Sharing.Find(shared.Reference));
    }

    [Fact]
    public async Task Tag_that_its_registry_lacks_is_loaded_from_a_manager_unless_this_node_set_it()
    {
        using var source = await ImageFixture.OpenAsync();
        using var fixture = await ImageFixture.OpenAsync();
        using var registry = new ScriptedRegistry((_, response) => ScriptedRegistry.SendAsync(response, "{}"u8.ToArray(), status: 404));
        using var node = Serve(source.Images, forge: false);
        var tag = $"{registry.Host}/app:1";
        var built = await source.LoadBusyboxAsync(tag);
        fixture.Images.OtherNodes = (_, _) => new[] { new HttpClient { BaseAddress = new Uri($"http://{node.Host}") } }.ToAsyncEnumerable();
        fixture.Images.FindOnManagers = (name, _) => Task.FromResult(source.Images.Sharing.Find(name));

        await fixture.Images.PullAsync(tag, null, null, None);
        Assert.Equal(built.Id, fixture.Images.Find(tag)?.Id);

        await Assert.ThrowsAsync<EngineException>(() => fixture.Images.PullAsync($"{registry.Host}/app:2", null, null, None));
        fixture.Images.Tag(tag, ImageReference.Parse(tag));
        await Assert.ThrowsAsync<EngineException>(() => fixture.Images.PullAsync(tag, null, null, None));
    }

    [Fact]
    public async Task Node_that_sends_the_image_to_another_one_is_asked_again()
    {
        using var source = await ImageFixture.OpenAsync();
        using var fixture = await ImageFixture.OpenAsync();
        await source.LoadBusyboxAsync("app");
        var shared = source.Images.Sharing.Find("app")!;
        using var node = Serve(source.Images, forge: false, refusals: 2);
        fixture.Images.OtherNodes = (_, _) => new[] { new HttpClient { BaseAddress = new Uri($"http://{node.Host}") } }.ToAsyncEnumerable();

        var pull = fixture.Images.PullAsync(shared.Reference, null, null, None);
        await Eventually.HoldsAsync("the image is loaded", () =>
        {
            fixture.Time.Advance(TimeSpan.FromSeconds(1));
            return pull.IsCompleted;
        });

        Assert.Equal(source.Images.Find("app")!.Id, (await pull).Id);
        Assert.Equal(3, node.Requests.Count(request => request.Contains("/manifests/", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Layers_come_from_all_nodes_that_have_the_image(bool isLayerMissing)
    {
        byte[][] layers = [Tar.Of(Tar.File("a", "x")).ToArray(), Tar.Of(Tar.File("b", "y")).ToArray()];
        var (first, second) = (FakeImage.Of(layers), FakeImage.Of(isLayerMissing ? layers[..1] : layers));
        using var one = first.Serve();
        using var other = second.Serve();
        using var fixture = await ImageFixture.OpenAsync();
        fixture.Images.OtherNodes = (_, _) =>
            new[] { one.Host, other.Host }.Select(host => new HttpClient { BaseAddress = new Uri($"http://{host}") }).ToAsyncEnumerable();

        await fixture.Images.PullAsync($"app@{first.ManifestDigest}", null, null, None);

        Assert.Contains(first.LayerDigests[0], first.Requested);
        Assert.Equal(isLayerMissing, first.Requested.Contains(first.LayerDigests[1]));
        Assert.Equal(!isLayerMissing, second.Requested.Contains(first.LayerDigests[1]));
    }

    [Fact]
    public async Task Image_is_available_to_other_nodes_once_its_blobs_are_complete()
    {
        using var source = await ImageFixture.OpenAsync();
        using var fixture = await ImageFixture.OpenAsync();
        await source.LoadBusyboxAsync("app");
        var shared = source.Images.Sharing.Find("app")!.Reference;

        foreach (var blob in source.Images.State.Images.Values.Single().Blobs)
        {
            Assert.Null(fixture.Images.Sharing.Find(shared));
            fixture.Images.Blobs.Write(source.Images.Blobs.Read(blob, int.MaxValue));
        }

        Assert.Equal(shared, fixture.Images.Sharing.Find(shared)?.Reference);
        Assert.Null(fixture.Images.Find(shared));
    }

    [Fact]
    public async Task Local_image_is_found_by_the_digest_of_its_manifest_without_any_source()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var loaded = await fixture.LoadBusyboxAsync("app");
        var pinned = fixture.Images.Sharing.Find("app")!.Reference;
        Assert.Null(fixture.Images.Find(pinned));
        Assert.Equal(loaded.Id, (await fixture.Images.PullAsync(pinned, null, null, None)).Id);
        Assert.Equal(loaded.Id, fixture.Images.Find(pinned)!.Id);
        Assert.False(fixture.Images.Sharing.Find("app")!.IsFromRegistry);
    }

    [Fact]
    public async Task Tags_from_a_registry_are_distinguished_from_local_tags()
    {
        using var fixture = await ImageFixture.OpenAsync();
        using var registry = FakeImage.Of([]).Serve();
        var pulled = $"{registry.Host}/box:1";
        await fixture.Images.PullAsync(pulled, null, null, None);
        fixture.Images.Tag(pulled, ImageReference.Parse($"{registry.Host}/box:mine"));
        Check();

        await fixture.RestartAsync();
        Check();

        // Older versions did not record the origin of tags. Ambiguous ones count as tags from a registry.
        var file = fixture.Data("images/images.json");
        var index = JsonNode.Parse(await File.ReadAllTextAsync(file))!.AsObject();
        Assert.True(index.Remove("RegistryTags"));
        await File.WriteAllTextAsync(file, index.ToJsonString());
        await fixture.RestartAsync();
        Assert.True(fixture.Images.Sharing.Find(pulled)!.IsFromRegistry);

        fixture.Images.Tag(pulled, ImageReference.Parse(pulled));
        Assert.False(fixture.Images.Sharing.Find(pulled)!.IsFromRegistry);

        void Check()
        {
            Assert.True(fixture.Images.Sharing.Find(pulled)!.IsFromRegistry);
            Assert.False(fixture.Images.Sharing.Find($"{registry.Host}/box:mine")!.IsFromRegistry);
        }
    }

    [Fact]
    public async Task Digest_of_a_local_image_is_given_to_clients_only_if_all_nodes_can_load_it()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync("app");
        var app = ImageReference.Parse("app");
        var refusal = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.Registries.InspectAsync(app, null, None));
        Assert.Equal(404, refusal.Status);
        fixture.Images.Registries.IsShared = () => true;
        var found = await fixture.Images.Registries.InspectAsync(app, null, None);
        Assert.Equal($"app:latest@{found.Digest}", fixture.Images.Sharing.Find("app")!.Reference);
        Assert.Equal([ImagePlatform.Own], found.Platforms);
    }

    /// <summary>Serves the images of a node.</summary>
    /// <param name="refusals">Number of requests to refuse first, because the image is being sent to another node.</param>
    private static ScriptedRegistry Serve(ImageStore images, bool forge, int refusals = 0) =>
        new(
            async (request, response) =>
            {
                if (refusals-- > 0)
                {
                    await ScriptedRegistry.SendAsync(response, """{"errors":[{"code":"BUSY","message":""}]}"""u8.ToArray(), status: 503);
                    return;
                }

                var digest = request.Url!.Segments[^1];
                var isManifest = request.Url.AbsolutePath.Contains("/manifests/", StringComparison.Ordinal);
                var manifest = isManifest ? images.Sharing.ReadManifest(digest) : null;
                var type = manifest?.MediaType ?? "application/octet-stream";
                await using var content = manifest is null ? images.Sharing.OpenBlob(digest) : new MemoryStream(manifest.Content);
                using var copy = new MemoryStream();
                await content!.CopyToAsync(copy);
                var bytes = copy.ToArray();
                bytes[^1] ^= (byte)(forge && !isManifest ? 1 : 0);
                response.ContentType = type;
                await ScriptedRegistry.SendAsync(response, bytes);
            }
        );
}
