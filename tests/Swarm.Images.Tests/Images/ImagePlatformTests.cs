using System.Text;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>`docker load --platform` for an OCI layout with images for several platforms.</summary>
public sealed class ImagePlatformTests
{
    private readonly Dictionary<string, string> _files = [];

    [Theory]
    [InlineData("linux/arm64", "arm64", "")]
    [InlineData("linux/amd64", "amd64", "")]
    [InlineData("linux/arm/v6", "arm", "v6")]
    [InlineData("linux/arm/v7", "arm", "v7")]
    public async Task Only_the_image_of_the_requested_platform_is_loaded(string wanted, string architecture, string variant)
    {
        using var fixture = await ImageFixture.OpenAsync();
        var loaded = Assert.Single(await fixture.Images.LoadAsync(Layout(), default, ImagePlatform.Parse(wanted)));

        Assert.Equal("many:1", loaded.Reference);
        var image = fixture.Images.Find("many:1")!;
        Assert.Equal(loaded.Id, image.Id);
        Assert.Equal(architecture, image.Architecture);
        var file = Path.Combine(Assert.Single(fixture.Local.Layers.All.Values).Path, "platform");
        Assert.Equal(variant.Length > 0 ? $"{architecture}/{variant}" : architecture, File.ReadAllText(file));
        Assert.Equal(3, fixture.Blobs);
    }

    [Fact]
    public async Task Image_of_the_hosts_platform_is_loaded_by_default()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.Images.LoadAsync(Layout(), default);
        Assert.Equal(ImagePull.Architecture, fixture.Images.Find("many:1")!.Architecture);
    }

    [Fact]
    public async Task Missing_platform_is_reported_and_leaves_nothing()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Images.LoadAsync(Layout(), default, ImagePlatform.Parse("linux/s390x"))
        );
        Assert.Equal((404, "no matching manifest for linux/s390x in the archive: not found"), (error.Status, error.Message));
        Assert.Empty(fixture.Images.List());
        Assert.Equal(0, fixture.Blobs);
    }

    [Theory]
    [InlineData("linux/x86_64", "amd64", true)]
    [InlineData("linux/amd64", "x86_64", true)]
    [InlineData("linux/arm64", "aarch64", true)]
    [InlineData("linux/arm64", "amd64", false)]
    [InlineData("windows/amd64", "amd64", false)]
    public void Alternative_architecture_names_match(string wanted, string architecture, bool fits) =>
        Assert.Equal(fits, ImagePlatform.Parse(wanted).Fits("linux", architecture));

    [Theory]
    [InlineData("linux/amd64", "386", true)]
    [InlineData("linux/amd64", "x86_64", true)]
    [InlineData("linux/arm64", "arm", true)]
    [InlineData("linux/386", "amd64", false)]
    [InlineData("linux/arm", "arm64", false)]
    [InlineData("windows/amd64", "386", false)]
    public void Processor_runs_images_of_smaller_architectures(string wanted, string architecture, bool runs) =>
        Assert.Equal(runs, ImagePlatform.Parse(wanted).Runs("linux", architecture));

    [Theory]
    [InlineData("fpu sse2 pni", "")]
    [InlineData("fpu sse2 pni ssse3 cx16 sse4_1 sse4_2 popcnt lahf_lm", "v2")]
    [InlineData("pni ssse3 fma cx16 sse4_1 sse4_2 movbe popcnt avx f16c lahf_lm abm bmi1 avx2 bmi2", "v3")]
    [InlineData(
        "pni ssse3 fma cx16 sse4_1 sse4_2 movbe popcnt avx f16c lahf_lm abm bmi1 avx2 bmi2 avx512f avx512dq avx512cd avx512bw avx512vl",
        "v4"
    )]
    [InlineData("avx avx2 avx512f", "")]
    public void Level_of_the_processor_follows_from_its_features(string flags, string level) =>
        Assert.Equal(level, ProcessorLevel.Of($"flags\t\t: {flags}"));

    private MemoryStream Layout()
    {
        var manifests = new[] { ("amd64", ""), ("arm64", ""), ("arm", "v6"), ("arm", "v7") }.Select(platform =>
            Image(platform.Item1, platform.Item2)
        );
        var index = Add($$"""{"schemaVersion":2,"mediaType":"{{MediaTypes.OciIndex}}","manifests":[{{string.Join(',', manifests)}}]}""");
        _files["index.json"] = $$"""
            {"schemaVersion":2,"manifests":[{"mediaType":"{{MediaTypes.OciIndex}}","digest":"{{index.Digest}}","size":{{index.Size}},
            "annotations":{"io.containerd.image.name":"docker.io/library/many:1"} }]}
            """;
        _files["oci-layout"] = """{"imageLayoutVersion":"1.0.0"}""";
        return Tar.Of([.. _files.Select(file => Tar.File(file.Key, file.Value))]);
    }

    /// <summary>Adds an image with one layer that contains its platform. Returns its index entry.</summary>
    private string Image(string architecture, string variant)
    {
        var layer = Add(
            Encoding.ASCII.GetString(
                Tar.Of(Tar.File("platform", variant.Length > 0 ? $"{architecture}/{variant}" : architecture)).ToArray()
            )
        );
        var stated = variant.Length > 0 ? $""","variant":"{variant}" """ : "";
        var config = Add(
            $$"""{"architecture":"{{architecture}}","os":"linux"{{stated}},"config":{},"rootfs":{"type":"layers","diff_ids":["{{layer.Digest}}"]} }"""
        );
        var manifest = Add(
            $$"""
            {"schemaVersion":2,"mediaType":"{{MediaTypes.OciManifest}}","config":{"mediaType":"{{MediaTypes.OciConfig}}","digest":"{{config.Digest}}","size":{{config.Size}} },
            "layers":[{"mediaType":"{{MediaTypes.OciLayer}}","digest":"{{layer.Digest}}","size":{{layer.Size}} }]}
            """
        );
        return $$"""{"mediaType":"{{MediaTypes.OciManifest}}","digest":"{{manifest.Digest}}","size":{{manifest.Size}},"platform":{"os":"linux","architecture":"{{architecture}}"{{stated}} } }""";
    }

    private (Digest Digest, int Size) Add(string content)
    {
        var digest = Digest.Of(Encoding.ASCII.GetBytes(content));
        _files[$"blobs/sha256/{digest.Hex}"] = content;
        return (digest, content.Length);
    }
}
