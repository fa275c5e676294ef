using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>Mirrors of Docker Hub. The last one is complete, so Docker Hub itself is never asked.</summary>
public sealed class MirrorTests
{
    private readonly FakeImage _image = FakeImage.Of([Tar.Of(Tar.File("a", "x")).ToArray()]);

    [Fact]
    public async Task Next_mirror_is_asked_if_one_lacks_the_layers()
    {
        using var fixture = await ImageFixture.OpenAsync();
        using var broken = _image.Serve(hasBlobs: false);
        using var complete = _image.Serve();
        Use(fixture, broken, complete);

        var image = await fixture.Images.PullAsync("box:1", null, null, default);

        Assert.Equal("box:1", Assert.Single(image.RepoTags));
        Assert.Contains(broken.Requests, path => path.StartsWith("/v2/library/box/blobs/", StringComparison.Ordinal));
    }

    [Fact]
    public async Task All_tags_are_pulled_from_a_mirror()
    {
        using var fixture = await ImageFixture.OpenAsync();
        using var broken = _image.Serve(hasBlobs: false);
        using var complete = _image.Serve();
        Use(fixture, broken, complete);

        await fixture.Images.PullAllAsync(ImageReference.Parse("box"), null, null, null, default);

        Assert.Equal(["box:1", "box:2"], Assert.Single(fixture.Images.List()).RepoTags.Order());
    }

    private static void Use(ImageFixture fixture, params ScriptedRegistry[] mirrors) =>
        fixture.Images.Registry.Configure(
            new RegistryOptions
            {
                RetryDelay = TimeSpan.FromMilliseconds(1),
                Mirrors = [.. mirrors.Select(mirror => new Uri($"http://{mirror.Host}"))],
            }
        );
}
