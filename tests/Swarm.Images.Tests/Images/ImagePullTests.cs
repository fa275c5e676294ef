using System.Text;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>Pulls from Debian's docker-registry, filled with skopeo.</summary>
public sealed class ImagePullTests
{
    [Theory]
    [InlineData("gzip", "v2s2")]
    [InlineData("gzip", "oci")]
    [InlineData("zstd", "oci")]
    public async Task Images_of_all_formats_are_pulled(string compression, string format)
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        registry.Push(
            $"docker-archive:{fixture.BusyboxArchive()}",
            "team/box:1",
            "--format",
            format,
            "--dest-compress",
            "--dest-compress-format",
            compression
        );
        var steps = new List<PullProgress>();

        var image = await fixture.Images.PullAsync($"{registry.Host}/team/box:1", null, steps.Add, default);

        Assert.Equal($"{registry.Host}/team/box:1", Assert.Single(image.RepoTags));
        Assert.StartsWith($"{registry.Host}/team/box@sha256:", Assert.Single(image.RepoDigests));
        Assert.Equal("Pulling from team/box", steps[0].Status);
        Assert.Equal($"Status: Downloaded newer image for {registry.Host}/team/box:1", steps[^1].Status);
        Assert.Contains(steps, step => step.Status == "Pull complete");
        fixture.Local.Rootfs.Create("c", image.DiffIds);
        Assert.True(File.Exists(Path.Combine(fixture.Local.Rootfs.Mount("c"), "bin/sh")));

        steps.Clear();
        Assert.Equal(image.Id, (await fixture.Images.PullAsync(image.RepoDigests[0], null, steps.Add, default)).Id);
        Assert.DoesNotContain(steps, step => step.Status is "Already exists" or "Pull complete");
        Assert.StartsWith("Status: Image is up to date for ", steps[^1].Status);
    }

    /// <summary>Tools parse this status to detect changes.</summary>
    [Fact]
    public async Task New_tag_of_an_existing_image_counts_as_downloaded()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:1");
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:2");
        await fixture.Images.PullAsync($"{registry.Host}/box:1", null, null, default);
        var steps = new List<PullProgress>();

        var image = await fixture.Images.PullAsync($"{registry.Host}/box:2", null, steps.Add, default);

        Assert.Equal(
            ["Pulling from box", "Digest:", $"Status: Downloaded newer image for {registry.Host}/box:2"],
            steps.Select(step => step.Status.StartsWith("Digest:", StringComparison.Ordinal) ? "Digest:" : step.Status)
        );
        Assert.Equal([$"{registry.Host}/box:1", $"{registry.Host}/box:2"], image.RepoTags.Order());
        steps.Clear();
        await fixture.Images.PullAsync($"{registry.Host}/box:2", null, steps.Add, default);
        Assert.Equal($"Status: Image is up to date for {registry.Host}/box:2", steps[^1].Status);
    }

    [Fact]
    public async Task Image_of_the_hosts_platform_is_pulled_from_an_index()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:foreign", "--format", "oci");
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:native", "--format", "v2s2");
        using var client = new RegistryClient(new RegistryOptions(), TimeProvider.System);
        var native = await client.Repository(registry.Host, "box", null).GetManifestAsync("native", default);
        var foreign = await client.Repository(registry.Host, "box", null).GetManifestAsync("foreign", default);
        await registry.PutIndexAsync("box", "both", ("foreign", "s390x"), ("native", ImagePull.Architecture));
        await registry.PutIndexAsync("box", "only", ("foreign", "s390x"));
        await registry.PutIndexAsync("box", "smaller", ("foreign", ImagePull.Architecture == "arm64" ? "arm" : "386"));

        var image = await fixture.Images.PullAsync($"{registry.Host}/box:both", null, null, default);

        Assert.Equal(native.Manifest.Config!.Digest, image.Id);
        Assert.True(fixture.Local.Blobs.Contains(native.Digest));
        Assert.False(fixture.Local.Blobs.Contains(foreign.Digest));
        var index = Assert.Single(image.RepoDigests);
        Assert.Equal(index, fixture.Images.Sharing.Find(index)?.Reference);
        Assert.NotNull(fixture.Images.Sharing.ReadManifest(index.Split('@')[1]));
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Images.PullAsync($"{registry.Host}/box:only", null, null, default)
        );
        Assert.Equal(
            (404, $"no matching manifest for linux/{ImagePull.Architecture} in the manifest list entries"),
            (error.Status, error.Message)
        );
        var smaller = await fixture.Images.PullAsync($"{registry.Host}/box:smaller", null, null, default);
        Assert.Equal(foreign.Manifest.Config!.Digest, smaller.Id);
    }

    [Fact]
    public async Task Credentials_are_read_from_the_auth_header()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync(password: true);
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:1");
        var header = Convert
            .ToBase64String(
                Encoding.UTF8.GetBytes(
                    $$"""{"username":"{{LocalRegistry.User}}","password":"{{LocalRegistry.Password}}","serveraddress":"{{registry.Host}}"}"""
                )
            )
            .Replace('+', '-')
            .Replace('/', '_');

        Assert.NotNull(await fixture.Images.PullAsync($"{registry.Host}/box:1", header, null, default));

        // Docker ignores malformed headers.
        foreach (var invalid in new[] { null, "%%%", "e30" })
        {
            var error = await Assert.ThrowsAsync<EngineException>(() =>
                fixture.Images.PullAsync($"{registry.Host}/box:1", invalid, null, default)
            );
            Assert.EndsWith("no basic auth credentials", error.Message);
        }
    }

    [Fact]
    public async Task Missing_tag_is_reported_like_in_Docker()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:1");
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Images.PullAsync($"{registry.Host}/box:2", null, null, default)
        );
        Assert.Equal(
            (404, $"manifest for {registry.Host}/box:2 not found: manifest unknown: manifest unknown"),
            (error.Status, error.Message)
        );
        Assert.Equal(0, fixture.Blobs);
    }

    [Fact]
    public async Task Concurrent_pulls_result_in_one_image()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "box:1");
        registry.Push($"docker-archive:{fixture.BusyboxArchive()}", "other:1");
        var names = Enumerable.Range(0, 12).Select(i => $"{registry.Host}/{(i % 2 == 0 ? "box" : "other")}:1");

        var pulled = await Task.WhenAll(names.Select(name => Task.Run(() => fixture.Images.PullAsync(name, null, null, default))));

        Assert.Single(pulled.Select(image => image.Id).Distinct());
        Assert.Equal(2, Assert.Single(fixture.Images.List()).RepoTags.Length);
        Assert.Empty(Directory.GetFiles(fixture.Folder["data/blobs/ingest"]));
    }
}
