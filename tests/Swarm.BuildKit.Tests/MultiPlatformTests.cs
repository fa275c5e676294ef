using System.Text;
using System.Text.Json.Nodes;
using Swarm.Builder;
using Swarm.Builder.Tests;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Images.Tests.Images;
using Swarm.Registry;
using static Swarm.BuildKit.Tests.PlatformFixture;

namespace Swarm.BuildKit.Tests;

public sealed class MultiPlatformTests
{
    [Fact]
    public async Task Index_keeps_its_platforms_through_tags_restarts_and_prunes_until_its_last_name_goes()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var node = fixture.Images;
        var blobs = node.Blobs;
        var digest = (await fixture.ExportAsync(Named("app:1")))["containerimage.digest"];
        Assert.Equal(3, fixture.Commands.Count);
        node.Images.Tag(digest, ImageReference.Parse("app:2"));
        node.Images.Remove("app:1", force: false, prune: true, node);
        await node.RestartAsync();
        node.Images.Prune(all: false, _ => true, node);
        node.Images.PruneLeftovers(DateTimeOffset.MaxValue);

        Assert.Equal(ImagePlatform.Own.Architecture, node.Images.Find("app:2")!.Architecture);
        Assert.Equal("s390x", node.Images.Find("app:2", Foreign)!.Architecture);
        Assert.Equal(2, node.Images.List().Count(image => !image.IsBuildStep));
        var derived = await fixture.BuildAsync("FROM app:2\nENV B=1", new BuildOptions { Platform = Foreign });
        Assert.Equal("s390x", derived.Architecture);

        node.Images.Remove(derived.Id, force: false, prune: true, node);
        node.Images.Remove("app:2", force: false, prune: true, node);
        Assert.Single(node.Images.List());
        Assert.Equal(blobs, node.Blobs);
    }

    [Fact]
    public async Task Build_for_one_platform_takes_the_name_from_an_index_with_the_same_image()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var images = fixture.Images.Images;
        var index = (await fixture.ExportAsync(Named("app")))["containerimage.digest"];
        var own = images.Find(index)!.Id;
        var request = Named("app");
        request.FrontendAttrs["attest:provenance"] = "mode=min,inline-only=true";

        Assert.Equal(own, (await fixture.ExportAsync(request, new BuildOptions()))["containerimage.digest"]);
        Assert.Equal(own, images.Find("app", Foreign)!.Id);
        Assert.False(images.Blobs.Contains(Digest.Parse(index)));
    }

    [Fact]
    public async Task Saved_index_is_loaded_whole_or_for_the_requested_platform()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var digest = (await fixture.ExportAsync(Named("app")))["containerimage.digest"];
        using var archive = new MemoryStream();
        fixture.Images.Images.Save(["app"], platform: null).WriteTo(archive, default);

        using var other = await ImageFixture.OpenAsync();
        await other.Images.LoadAsync(new MemoryStream(archive.ToArray()), default, Foreign);
        Assert.Equal("s390x", Assert.Single(other.Images.List()).Architecture);
        Assert.Equal("app:latest", Assert.Single(await other.Images.LoadAsync(new MemoryStream(archive.ToArray()), default)).Reference);
        Assert.Equal(other.Images.Find("app")!.Id, other.Images.Find(digest)!.Id);
        Assert.Equal("s390x", other.Images.Find("app", Foreign)!.Architecture);
    }

    [Fact]
    public async Task Index_saved_for_one_platform_has_only_that_image_under_its_name()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.ExportAsync(Named("app"));
        using var archive = new MemoryStream();
        fixture.Images.Images.Save(["app"], Foreign).WriteTo(archive, default);

        using var other = await ImageFixture.OpenAsync();
        await other.Images.LoadAsync(new MemoryStream(archive.ToArray()), default);
        Assert.Equal(Assert.Single(other.Images.List()).Id, other.Images.Find("app")!.Id);
        Assert.Equal("s390x", other.Images.Find("app")!.Architecture);
    }

    [Fact]
    public async Task Push_for_one_platform_sends_its_manifest_without_the_index()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        var name = ImageReference.Parse($"{registry.Host}/app:1");
        var index = (await fixture.ExportAsync(Named(name.Canonical)))["containerimage.digest"];
        var images = fixture.Images.Images;

        var missing = await Assert.ThrowsAsync<EngineException>(() =>
            images.PushAsync(name, allTags: false, null, null, default, ImagePlatform.Parse("linux/riscv64"))
        );
        Assert.Equal(404, missing.Status);
        Assert.EndsWith("does not provide the specified platform (linux/riscv64)", missing.Message, StringComparison.Ordinal);

        await images.PushAsync(name, allTags: false, null, null, default, Foreign);
        var repository = images.Registry.Repository(name.Host, name.Path, null);
        await repository.PingAsync(default);
        var pushed = (await repository.GetManifestAsync("1", default)).Manifest;
        Assert.Equal(images.Find(name.Canonical, Foreign)!.Id, pushed.Config!.Digest);
        Assert.Equal(images.Find(index)!.Id, images.Find(name.Canonical)!.Id);
    }

    [Theory]
    [InlineData("mode=min", false)]
    [InlineData("mode=max,version=v1", true)]
    public async Task Pushed_index_has_provenance_about_the_pushed_manifests_and_no_secret(string provenance, bool isMax)
    {
        using var fixture = await BuildFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        var name = ImageReference.Parse($"{registry.Host}/app:1");
        var request = Named(name.Canonical, push: true);
        request.FrontendAttrs.Add(
            new Dictionary<string, string>
            {
                ["attest:provenance"] = provenance,
                ["build-arg:COLOR"] = "green",
                ["build-arg:NPM_TOKEN"] = "hush",
                ["vcs:source"] = "https://anna:hush@example.com/app.git",
            }
        );
        var digest = (await fixture.ExportAsync(request))["containerimage.digest"];

        var images = fixture.Images.Images;
        var repository = images.Registry.Repository(name.Host, name.Path, null);
        await repository.PingAsync(default);
        var index = await repository.GetManifestAsync("1", default);
        Assert.Equal(digest, index.Digest.ToString());
        var entries = index.Manifest.Manifests!;
        Assert.Equal(["s390x", ImagePlatform.Own.Architecture, "unknown", "unknown"], entries.Select(one => one.Platform!.Architecture));
        foreach (var (image, attestation) in entries[..2].Zip(entries[2..]))
        {
            Assert.Equal(image.Digest, attestation.Annotations!["vnd.docker.reference.digest"]);
            var layer = Assert.Single((await repository.GetManifestAsync(attestation.Digest, default)).Manifest.Layers!);
            var text = Encoding.UTF8.GetString(await repository.GetSmallBlobAsync(layer, 1 << 20, default));
            Assert.Equal(image.Digest, $"sha256:{JsonNode.Parse(text)!["subject"]![0]!["digest"]!["sha256"]}");
            Assert.Contains("pkg:docker/busybox@latest", text, StringComparison.Ordinal);
            Assert.Equal(isMax, text.Contains("green", StringComparison.Ordinal));
            Assert.DoesNotContain("hush", text, StringComparison.Ordinal);
        }

        // Pulling what was pushed must not reduce the name to one platform.
        await images.PullAsync(name.Canonical, null, null, default);
        var steps = new List<PushProgress>();
        await images.PushAsync(name, allTags: false, null, steps.Add, default);
        Assert.Equal(digest, steps[^1].Tag!.Digest);
        Assert.Equal(images.Find(name.Canonical)!.Id, images.Find(digest)!.Id);
    }

    /// <summary>The request that toSolveOpt of buildx 0.10 makes for `--push --cache-to type=inline`.</summary>
    [Fact]
    public async Task Request_of_buildx_0_10_pushes_an_index_with_provenance()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        var name = ImageReference.Parse($"{registry.Host}/app:1");
        var response = await fixture.ExportAsync(
            new SolveRequest
            {
                ExporterDeprecated = "moby",
                ExporterAttrsDeprecated =
                {
                    ["name"] = name.Canonical,
                    ["push"] = "true",
                    ["buildinfo-attrs"] = "1",
                },
                FrontendAttrs = { ["attest:provenance"] = "mode=min,inline-only=true" },
                Cache = new() { Exports = { new CacheEntry { Type = "inline" } } },
            }
        );

        // That client then pushes the name itself, which must not change it.
        var steps = new List<PushProgress>();
        await fixture.Images.Images.PushAsync(name, allTags: false, null, steps.Add, default);
        Assert.Equal(response["containerimage.digest"], steps[^1].Tag!.Digest);
        var repository = fixture.Images.Images.Registry.Repository(name.Host, name.Path, null);
        await repository.PingAsync(default);
        Assert.Equal(4, (await repository.GetManifestAsync("1", default)).Manifest.Manifests!.Count);
    }

    [Fact]
    public async Task Last_stage_of_the_build_platform_gets_the_target_platform()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.ExportAsync(Named("app"), dockerfile: "FROM --platform=$BUILDPLATFORM busybox\nENV A=1");
        Assert.Equal("s390x", fixture.Images.Images.Find("app", Foreign)!.Architecture);
    }

    [Fact]
    public async Task Failure_of_a_later_platform_is_reported_and_names_nothing()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var failure = await Assert.ThrowsAsync<BuildFailedException>(() =>
            fixture.ExportAsync(
                Named("app"),
                dockerfile: "FROM --platform=$BUILDPLATFORM busybox\nARG TARGETARCH\nRUN [ $TARGETARCH = s390x ] || exit 3"
            )
        );
        Assert.Equal(3, failure.Code);
        Assert.Null(fixture.Images.Images.Find("app"));
    }
}
