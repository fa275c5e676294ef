using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>OCI layouts whose index.json lists platforms and attestations itself, without a nested index.</summary>
public sealed class LayoutEntriesTests
{
    private static readonly Manifest Index = Manifest.Parse(
        System.Text.Encoding.UTF8.GetBytes(
            $$"""
            {"schemaVersion":2,"manifests":[{{Entry(1, "linux", "amd64", "app")}},{{Entry(2, "linux", "arm64", "app")}},
            {{Entry(3, "unknown", "unknown", "app")}},{{Entry(4, "linux", "s390x", "other")}},{{Entry(5, "unknown", "unknown", "other")}}]}
            """
        ),
        MediaTypes.OciIndex
    );

    [Theory]
    [InlineData("linux/amd64", 1, 4)]
    [InlineData("linux/arm64", 2, 4)]
    public void Each_name_gets_one_image_and_no_attestation(string platform, int app, int other) =>
        Assert.Equal([app, other], Choose(platform).Select(entry => entry.Size));

    [Fact]
    public void Missing_platform_is_reported() => Assert.Equal(404, Assert.Throws<EngineException>(() => Choose("linux/riscv64")).Status);

    private static List<Descriptor> Choose(string platform) =>
        LayoutEntries.Of(Index, ImagePlatform.Parse(platform), entry => entry.Annotations!["name"]);

    private static string Entry(int number, string os, string architecture, string name) =>
        $$"""
            {"mediaType":"{{MediaTypes.OciManifest}}","digest":"{{Digest.Of([(byte)number])}}","size":{{number}},
            "platform":{"os":"{{os}}","architecture":"{{architecture}}"},"annotations":{"name":"{{name}}"} }
            """;
}
