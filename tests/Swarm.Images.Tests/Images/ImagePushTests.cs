using System.Collections.Concurrent;
using System.Text;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

public sealed class ImagePushTests
{
    [Fact]
    public async Task Repeated_layer_is_uploaded_once()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var target = await LocalRegistry.StartAsync();
        var layer = Tar.Of(Tar.File("a", "x")).ToArray();
        using var source = FakeImage.Of([layer, layer]).Serve();
        await fixture.Images.PullAsync($"{source.Host}/a:1", null, null, default);
        var name = ImageReference.Parse($"{target.Host}/a:1");
        fixture.Images.Tag($"{source.Host}/a:1", name);
        var steps = new List<PushProgress>();

        await fixture.Images.PushAsync(name, allTags: false, null, steps.Add, default);

        var id = Digest.Of(layer).Hex[..12];
        Assert.Single(steps, step => step.Id == id && step.Status is "Pushed" or "Layer already exists");
    }

    [Fact]
    public async Task Large_new_layer_is_streamed_once_and_has_the_same_digest_afterwards()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var target = await LocalRegistry.StartAsync(password: true);
        var name = ImageReference.Parse($"{target.Host}/a:1");
        var layer = await CommitLargeAsync(fixture, name);
        var login = Convert.ToBase64String(
            Encoding.UTF8.GetBytes($$"""{"username":"{{LocalRegistry.User}}","password":"{{LocalRegistry.Password}}"}""")
        );
        List<PushProgress> first = [],
            second = [];

        await fixture.Images.PushAsync(name, allTags: false, login, first.Add, default);
        await fixture.RestartAsync();
        await fixture.Images.PushAsync(name, allTags: false, login, second.Add, default);

        // Only a streamed layer reports its progress in uncompressed bytes.
        Assert.Contains(first, step => step.Status == "Pushing" && step.Total == layer.Length);
        Assert.Contains(second, step => step.Status == "Layer already exists");
        Assert.Equal(first[^1].Tag, second[^1].Tag);
        using var other = await ImageFixture.OpenAsync();
        Assert.Equal(
            Digest.Of(layer).ToString(),
            Assert.Single((await other.Images.PullAsync(name.Canonical, login, null, default)).DiffIds)
        );
    }

    /// <param name="status">The response to a streamed upload.</param>
    [Theory]
    [InlineData(411)]
    [InlineData(503)]
    public async Task Layer_whose_stream_fails_is_sent_with_its_length(int status)
    {
        using var fixture = await ImageFixture.OpenAsync();
        ConcurrentQueue<string> uploads = [];
        using var target = new ScriptedRegistry(
            async (request, response) =>
            {
                using var body = new MemoryStream();
                await request.InputStream.CopyToAsync(body);
                if (request.QueryString["digest"] == Digest.Of(body.ToArray()).ToString() || request.HttpMethod == "PATCH")
                {
                    uploads.Enqueue(request.HttpMethod);
                }

                response.Headers["Location"] = "/v2/a/blobs/uploads/1";
                var answer = request.HttpMethod switch
                {
                    "PATCH" => status,
                    "POST" => 202,
                    "PUT" => 201,
                    "HEAD" => 404,
                    _ => 200,
                };
                await ScriptedRegistry.SendAsync(response, [], answer);
            }
        );
        var name = ImageReference.Parse($"{target.Host}/a:1");
        await CommitLargeAsync(fixture, name);

        await fixture.Images.PushAsync(name, allTags: false, null, null, default);

        Assert.Equal(["PATCH", "PUT", "PUT"], uploads); // the layer twice, and the configuration
    }

    /// <summary>Tools such as skopeo reject a manifest with the media types of both Docker and OCI.</summary>
    [Fact]
    public async Task Image_made_from_one_with_Docker_s_media_types_has_only_OCI_s()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var target = await LocalRegistry.StartAsync();
        var docker = FakeImage.Of([Tar.Of(Tar.File("a", "x")).ToArray()]).AsDocker();
        using var source = docker.Serve();
        var parent = await fixture.Images.PullAsync($"{source.Host}/a:1", null, null, default);
        fixture.Images.Tag(parent.Id, ImageReference.Parse($"{target.Host}/a:pulled"));
        Assert.Equal(docker.ManifestDigest, (await PushAsync("pulled")).Digest);

        await fixture.Images.CommitAsync(
            new ImageCommit
            {
                ParentId = parent.Id,
                Config = new ContainerConfig { User = "1" },
                Name = ImageReference.Parse($"{target.Host}/a:made"),
            },
            default
        );
        var made = await PushAsync("made");
        AssertOci(made);

        // Earlier versions took over the descriptors of the parent's layers as they were.
        var mixed = made.Manifest with { Layers = fixture.Images.State.Find(parent.Id)!.Manifest.Layers };
        var digest = Digest.Of(mixed.ToJson());
        fixture.Images.Blobs.Lease([digest]);
        fixture.Images.Blobs.Write(mixed.ToJson());
        fixture.Images.Install(
            StoredImage.Read(fixture.Images.Blobs, digest) with
            {
                MadeHere = true,
            },
            [ImageReference.Parse($"{target.Host}/a:earlier")]
        );
        fixture.Images.Blobs.Release([digest]);
        AssertOci(await PushAsync("earlier"));

        async Task<FetchedManifest> PushAsync(string tag)
        {
            await fixture.Images.PushAsync(ImageReference.Parse($"{target.Host}/a:{tag}"), allTags: false, null, null, default);
            using var client = new RegistryClient(new RegistryOptions(), TimeProvider.System);
            return await client.Repository(target.Host, "a", null).GetManifestAsync(tag, default);
        }

        static void AssertOci(FetchedManifest pushed) =>
            Assert.Equal(
                [MediaTypes.OciManifest, MediaTypes.OciManifest, MediaTypes.OciConfig, MediaTypes.OciLayerGzip],
                [pushed.MediaType, pushed.Manifest.MediaType, pushed.Manifest.Config!.MediaType, pushed.Manifest.Layers![0].MediaType]
            );
    }

    /// <summary>Creates an image with one uncompressed layer that is large enough to be streamed, and returns the layer.</summary>
    private static async Task<byte[]> CommitLargeAsync(ImageFixture fixture, ImageReference name)
    {
        var layer = Tar.Of(Tar.File("a", new string('x', ImagePush.MinStreamedSize))).ToArray();
        await fixture.Images.CommitAsync(
            new ImageCommit
            {
                Layer = output => output.Write(layer),
                Config = new(),
                Name = name,
            },
            default
        );
        return layer;
    }
}
