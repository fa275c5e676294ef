using Swarm.Images.Archives;
using Swarm.Registry;

namespace Swarm.Builder.Tests;

/// <summary>This node runs the folder of a layer, and other nodes run its archive. A COPY must give both the same files.</summary>
public sealed class CopyLayerTests
{
    private const string Base = """
        FROM busybox AS linked
        RUN mkdir -p /l/sub && echo x >/l/a && ln /l/a /l/sub/b && chown 5:6 /l/a && chmod 4750 /l/a
        FROM busybox
        RUN mkdir -p /old/in/sub /real && echo old >/old/in/a && chown 7:8 /old && chmod 2770 /old && ln -s /real /link \
            && mkdir /redirect && ln -s /real /redirect/sub

        """;

    [Theory]
    [InlineData("COPY d /new/in", "new new/in new/in/a new/in/link new/in/sub new/in/sub/b")]
    [InlineData("COPY d /old/in", "old old/in old/in/a old/in/link old/in/sub old/in/sub/b")]
    [InlineData("COPY d/sub /", "b")]
    [InlineData("COPY --chown=1:2 --chmod=a+w d/sub /old/new/", "old old/new old/new/b")]
    [InlineData("COPY --parents --exclude=d/sub d /real", "real real/d real/d/a real/d/link")]
    [InlineData("COPY --from=linked /l /real", "real real/a real/sub real/sub/b")]
    [InlineData("COPY d/sub /link/", "real real/b")]
    [InlineData("COPY --link d /redirect", "real real/b redirect redirect/a redirect/link")]
    public async Task Archive_and_folder_have_the_same_files(string instruction, string names)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var context = new FakeFolder().With("d/").With("d/a", "1").With("d/link", "->a").With("d/sub/").With("d/sub/b", "2");
        var options = new BuildOptions { Session = new FakeSession(), ContextFiles = context.AsContext() };

        var image = await fixture.BuildAsync(Base + instruction, options);

        var images = fixture.Images.Images;
        using var archive = images.Blobs.OpenRead(Digest.Parse(image.DiffIds[^1]));
        using var stored = new MemoryStream();
        await archive.CopyToAsync(stored);
        using var folder = new MemoryStream();
        var layer = images.Inspect(image.Id).LayerPaths[0];
        ClearOpaqueOfNewFolders(layer);
        images.UpperArchive(layer)(folder);
        Assert.Equal(names, string.Join(' ', Tar.Read(new MemoryStream(stored.ToArray())).Select(entry => entry.NameText)));
        Assert.Equal(folder.ToArray(), stored.ToArray());
    }

    /// <summary>Linux 5.10 marks every new directory as opaque. Where the base has no such directory, this hides nothing.</summary>
    private static void ClearOpaqueOfNewFolders(string layer)
    {
        string[] inBase = ["old", "old/in", "old/in/sub", "real", "redirect"];
        var folders = Directory.GetDirectories(layer, "*", SearchOption.AllDirectories);
        foreach (var path in folders.Where(path => !inBase.Contains(Path.GetRelativePath(layer, path))))
        {
            using var folder = DirectoryCalls.OpenRoot(path);
            ExtendedAttributeCalls.Set(folder, ExtendedAttributeCalls.OverlayOpaque, "n"u8, []);
        }
    }

    /// <summary>Tools such as fontconfig and make notice changes by these times.</summary>
    [Fact]
    public async Task Destination_gets_the_current_time_and_files_keep_theirs()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var options = new BuildOptions { Session = new FakeSession(), ContextFiles = new FakeFolder().With("a", "1").AsContext() };

        var image = await fixture.BuildAsync("FROM busybox\nRUN mkdir /in && touch -t 200101010000 /in\nCOPY . /in\n", options);

        Assert.Equal($"{fixture.Images.Time.GetUtcNow().ToUnixTimeSeconds()}", fixture.Run(image, "stat -c %Y /in"));
        Assert.Contains(".000000005", fixture.Run(image, "stat -c %y /in/a"), StringComparison.Ordinal);
    }
}
