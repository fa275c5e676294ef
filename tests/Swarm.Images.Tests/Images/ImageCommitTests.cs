using System.Text;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Archives;
using Swarm.Images.Images;

namespace Swarm.Images.Tests.Images;

public sealed class ImageCommitTests
{
    [Fact]
    public async Task Commit_creates_a_layer_with_additions_and_deletions()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var parent = await fixture.LoadBusyboxAsync();
        fixture.Local.Rootfs.Create("c", parent.DiffIds);
        var root = fixture.Local.Rootfs.Mount("c");
        File.WriteAllText(Path.Combine(root, "new"), "new");
        File.Delete(Path.Combine(root, "bin/sh"));
        fixture.Local.Rootfs.Unmount("c");
        var image = await fixture.Images.CommitAsync(
            new ImageCommit
            {
                ParentId = parent.Id,
                Config = new ContainerConfig
                {
                    Cmd = ["/new"],
                    Hostname = "not kept",
                    Labels = new() { ["a"] = "b" },
                },
                Layer = fixture.Local.Images.UpperArchive(fixture.Local.Rootfs.UpperPath("c")),
                Comment = "why",
                Author = "who",
                Name = ImageReference.Parse("made"),
            },
            default
        );
        fixture.Local.Rootfs.Remove("c");

        Assert.Equal(parent.Id, image.Parent);
        Assert.Equal(2, image.DiffIds.Length);
        Assert.Equal("made:latest", Assert.Single(image.RepoTags));
        await fixture.RestartAsync();
        Assert.Equal(parent.Id, fixture.Images.Find("made")!.Parent);
        fixture.Local.Rootfs.Create("c", image.DiffIds);
        root = fixture.Local.Rootfs.Mount("c");
        Assert.Equal("new", File.ReadAllText(Path.Combine(root, "new")));
        Assert.False(File.Exists(Path.Combine(root, "bin/sh")));
        Assert.True(File.Exists(Path.Combine(root, "bin/busybox")));
        var details = fixture.Images.Inspect("made");
        Assert.Equal(("why", "who"), (details.Comment, details.Author));
        Assert.DoesNotContain("not kept", details.RawConfig.GetRawText());
    }

    [Fact]
    public async Task Import_applies_changes_to_the_configuration()
    {
        using var fixture = await ImageFixture.OpenAsync();
        using var archive = new MemoryStream();
        var writer = new TarWriter(archive);
        writer.Write(
            new TarEntry
            {
                Type = TarEntryType.File,
                Name = "f"u8.ToArray(),
                Mode = 0b110_100_100,
            },
            "content"u8
        );
        writer.Finish();
        archive.Position = 0;
        var image = await fixture.Images.ImportAsync(
            archive,
            new ImageImport
            {
                Name = ImageReference.Parse("in:1"),
                Message = "hello",
                Changes = ["ENV a=b", "CMD [\"/f\"]", "EXPOSE 80"],
            },
            default
        );
        Assert.Equal("/f", Assert.Single(image.Config.Cmd));
        Assert.Equal("80/tcp", Assert.Single(image.Config.ExposedPorts));
        Assert.Contains("a=b", image.Config.Env);
        Assert.Equal(7, image.Size);
        Assert.Equal("hello", Assert.Single(fixture.Images.History("in:1")).Comment);
    }

    [Theory]
    [InlineData("RUN true", "run is not a valid change command")]
    [InlineData("FOO", "dockerfile parse error on line 1: unknown instruction: FOO (did you mean FROM?)")]
    public async Task Import_with_an_invalid_change_leaves_nothing(string change, string message)
    {
        using var fixture = await ImageFixture.OpenAsync();
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Images.ImportAsync(new MemoryStream(new byte[1024]), new ImageImport { Changes = [change] }, default)
        );
        Assert.Equal((400, message), (error.Status, error.Message));
        Assert.Equal(0, fixture.Blobs);
    }

    [Theory]
    [InlineData("garbage")]
    [InlineData("../escape")]
    public async Task Import_of_an_invalid_archive_leaves_nothing(string kind)
    {
        using var fixture = await ImageFixture.OpenAsync();
        using var archive = new MemoryStream();
        if (kind == "garbage")
        {
            archive.Write(Encoding.ASCII.GetBytes(new string('x', 2048)));
        }
        else
        {
            var writer = new TarWriter(archive);
            writer.Write(
                new TarEntry
                {
                    Type = TarEntryType.File,
                    Name = Encoding.ASCII.GetBytes(kind),
                    Mode = 0b110_100_100,
                },
                "x"u8
            );
            writer.Finish();
        }

        archive.Position = 0;
        Assert.Equal(
            400,
            (await Assert.ThrowsAsync<EngineException>(() => fixture.Images.ImportAsync(archive, new ImageImport(), default))).Status
        );
        Assert.Equal(0, fixture.Blobs);
        Assert.Empty(fixture.Images.List());
        Assert.Empty(fixture.Local.Layers.All);
    }

    [Fact]
    public async Task Commit_with_too_many_values_in_its_configuration_is_refused()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var commit = new ImageCommit { Config = new ContainerConfig { Cmd = [.. Enumerable.Repeat("a", 300_000)] } };
        var error = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.CommitAsync(commit, default));
        Assert.Equal(400, error.Status);
        Assert.Contains("300000", error.Message, StringComparison.Ordinal);
    }
}
