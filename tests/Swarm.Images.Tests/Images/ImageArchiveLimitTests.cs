using System.Text;
using Swarm.Images.Archives;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

public sealed class ImageArchiveLimitTests
{
    [Fact]
    public async Task Entries_that_repeat_a_large_configuration_are_refused()
    {
        var manifest = $"[{string.Join(',', Enumerable.Repeat("""{"Config": "a"}""", 1000))}]";
        await AssertRefusedAsync("limit of 67108864 bytes", ("a", Config(new string('a', 7 << 20))), ("manifest.json", manifest));
    }

    [Fact]
    public async Task Images_past_the_limit_are_not_dropped_in_silence()
    {
        var manifest = $"[{string.Join(',', Enumerable.Repeat("""{"Config": "a"}""", 1001))}]";
        await AssertRefusedAsync("limit of 1000 images", ("a", Config("a")), ("manifest.json", manifest));
    }

    [Fact]
    public async Task Long_names_are_refused() =>
        await AssertRefusedAsync("limit of 16777216 bytes", [.. Enumerable.Range(0, 20).Select(n => (new string('a', 1_000_000) + n, ""))]);

    [Fact]
    public async Task Images_do_not_become_the_parents_of_each_other()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var manifest = $$"""[{"Config": "a", "Parent": "{{IdOf("b")}}"}, {"Config": "b", "Parent": "{{IdOf("a")}}"}]""";
        var loaded = await fixture.Images.LoadAsync(Archive(("a", Config("a")), ("b", Config("b")), ("manifest.json", manifest)), default);
        Assert.Equal([IdOf("b"), ""], loaded.Select(image => fixture.Images.Find(image.Id)!.Parent));

        static string IdOf(string comment) => Digest.Of(Encoding.UTF8.GetBytes(Config(comment))).ToString();
    }

    private static string Config(string comment) => $$"""{"os": "linux", "rootfs": {"type": "layers"}, "comment": "{{comment}}"}""";

    private static async Task AssertRefusedAsync(string limit, params (string Name, string Content)[] files)
    {
        using var fixture = await ImageFixture.OpenAsync();
        var error = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.LoadAsync(Archive(files), default));
        Assert.Equal(400, error.Status);
        Assert.Contains(limit, error.Message, StringComparison.Ordinal);
    }

    private static MemoryStream Archive(params (string Name, string Content)[] files)
    {
        var archive = new MemoryStream();
        var writer = new TarWriter(archive);
        foreach (var (name, content) in files)
        {
            writer.Write(new TarEntry { Type = TarEntryType.File, Name = Encoding.UTF8.GetBytes(name) }, Encoding.UTF8.GetBytes(content));
        }

        writer.Finish();
        return new MemoryStream(archive.ToArray());
    }
}
