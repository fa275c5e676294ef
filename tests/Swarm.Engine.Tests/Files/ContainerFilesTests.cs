using System.Text;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Files;
using Swarm.Engine.Tests.Containers;
using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Engine.Tests.Files;

/// <summary>`docker cp` with hostile containers and archives.</summary>
public sealed class ContainerFilesTests
{
    [Fact]
    public async Task Links_are_resolved_within_the_container()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true");
        var root = fixture.Roots.Mount(container.Id);
        var outside = Directory.CreateTempSubdirectory("engine-outside").FullName;
        try
        {
            File.CreateSymbolicLink(Path.Combine(root, "up"), "../../../../../../../.." + outside);
            File.CreateSymbolicLink(Path.Combine(root, "abs"), outside);
            using var files = await fixture.Engine.Files.OpenAsync(container, "c");
            Assert.Equal(404, Assert.Throws<EngineException>(() => files.Extract("/up", Archive(("f", "x")), false, false)).Status);
            Assert.Equal(404, Assert.Throws<EngineException>(() => files.Extract("/abs/", Archive(("f", "x")), false, false)).Status);
            files.Extract("/", Archive(("abs/f", "x"), ("up/g", "y")), false, false);
            Assert.Empty(Directory.EnumerateFileSystemEntries(outside));
            Assert.Throws<EngineException>(() => files.Extract("/tmp", Archive(("../../f", "x")), false, false));
            Assert.False(File.Exists(Path.Combine(root, "f")));
        }
        finally
        {
            Directory.Delete(outside, recursive: true);
        }
    }

    [Fact]
    public async Task Volumes_of_a_stopped_container_are_accessible_unless_read_only()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true", new HostConfig { Binds = ["vol:/data", "kept:/kept:ro"] });
        using (var files = await fixture.Engine.Files.OpenAsync(container, "c"))
        {
            files.Extract("/data", Archive(("f", "in the volume")), false, false);
            Assert.Equal(403, Assert.Throws<EngineException>(() => files.Extract("/kept", Archive(("f", "")), false, false)).Status);
        }

        Assert.Equal("in the volume", await File.ReadAllTextAsync(Path.Combine(fixture.Engine.Volumes.DataPath("vol"), "f")));
        Assert.False(File.Exists(Path.Combine(fixture.Roots.Mount(container.Id), "data/f")));
        Assert.Empty(Directory.EnumerateFileSystemEntries(fixture.Engine.Volumes.DataPath("kept")));
        using var again = await fixture.Engine.Files.OpenAsync(container, "c");
        using var archive = new MemoryStream();
        again.WriteArchive("/data/.", archive);
        Assert.Equal(["./", "./f"], Names(archive));
    }

    [Fact]
    public async Task Volume_cannot_be_replaced_by_a_file()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true", new HostConfig { Binds = ["vol:/data"] });
        var kept = Path.Combine(fixture.Engine.Volumes.DataPath("vol"), "f");
        await File.WriteAllTextAsync(kept, "precious");
        using var files = await fixture.Engine.Files.OpenAsync(container, "c");
        Assert.Equal(400, Assert.Throws<EngineException>(() => files.Extract("/", Archive(("data", "x")), false, false)).Status);
        Assert.Equal("precious", await File.ReadAllTextAsync(kept));
    }

    [Fact]
    public async Task File_in_place_of_a_mount_point_is_a_client_error()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true", new HostConfig { Binds = ["vol:/data"] });
        await File.WriteAllTextAsync(Path.Combine(fixture.Roots.Mount(container.Id), "data"), "");
        var refusal = await Assert.ThrowsAsync<EngineException>(() => fixture.Engine.Files.OpenAsync(container, "c"));
        Assert.Equal(400, refusal.Status);
        Assert.Contains("mounted at /data", refusal.Message);
    }

    [Theory]
    [InlineData("/", "/", "/")]
    [InlineData(".", "/", ".")]
    [InlineData("./", "/", ".")]
    [InlineData("/./", "/", ".")]
    [InlineData("a/b", "/a/b", "b")]
    [InlineData("a/b/", "/a/b", "b")]
    [InlineData("/a/b/.", "/a/b", ".")]
    [InlineData("/a/b/./", "/a/b", ".")]
    [InlineData("/a.", "/a.", "a.")]
    public void Names_in_an_archive_start_with_the_last_path_component(string path, string clean, string name)
    {
        var parsed = ContainerPath.Parse(path);
        Assert.Equal((clean, name), (parsed.Clean, parsed.Base));
    }

    [Fact]
    public async Task Directory_is_extracted_through_an_existing_directory_link()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true");
        var root = fixture.Roots.Mount(container.Id);
        File.CreateSymbolicLink(Path.Combine(root, "sbin"), "bin");
        using var files = await fixture.Engine.Files.OpenAsync(container, "c");
        MemoryStream Folder() => Tar.Of(Tar.Folder("sbin"), Tar.File("sbin/new", "x"));
        Assert.Equal(400, Assert.Throws<EngineException>(() => files.Extract("/", Folder(), rejectTypeChange: true, asUser: false)).Status);
        files.Extract("/", Folder(), rejectTypeChange: false, asUser: false);
        Assert.True(File.Exists(Path.Combine(root, "bin/busybox")) && File.Exists(Path.Combine(root, "bin/new")));
    }

    [Fact]
    public async Task Read_only_root_cannot_be_modified()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true", new HostConfig { ReadonlyRootfs = true });
        using var files = await fixture.Engine.Files.OpenAsync(container, "c");
        Assert.Equal(
            "container rootfs is marked read-only",
            Assert.Throws<EngineException>(() => files.Extract("/tmp", Archive(("f", "")), false, false)).Message
        );
    }

    [Fact]
    public async Task Type_change_is_rejected_on_request_and_owners_are_preserved()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true");
        var root = fixture.Roots.Mount(container.Id);
        using var files = await fixture.Engine.Files.OpenAsync(container, "c");
        Assert.Equal(
            400,
            Assert.Throws<EngineException>(() => files.Extract("/", Archive(("tmp", "a file")), rejectTypeChange: true, false)).Status
        );
        Assert.True(Directory.Exists(Path.Combine(root, "tmp")));
        files.Extract("/", Archive(("tmp", "a file")), rejectTypeChange: false, false);
        Assert.True(File.Exists(Path.Combine(root, "tmp")));
        using var archive = new MemoryStream();
        files.WriteArchive("/tmp", archive);
        archive.Position = 0;
        Assert.Equal(
            (1234u, "tmp"),
            (new TarReader(archive, TarLimits.Default).Next() is { } entry ? (entry.Uid, entry.NameText) : default)
        );
    }

    [Fact]
    public async Task Stat_of_a_link_includes_its_target()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("true");
        var root = fixture.Roots.Mount(container.Id);
        File.CreateSymbolicLink(Path.Combine(root, "a"), "../../tmp/b");
        File.CreateSymbolicLink(Path.Combine(root, "tmp/b"), "/etc/nothing");
        using var files = await fixture.Engine.Files.OpenAsync(container, "c");
        var stat = files.Stat("/x/../a");
        Assert.Equal(("a", "/etc/nothing", 1u << 27), (stat.Name, stat.LinkTarget, stat.Mode & (1u << 27)));
        Assert.Equal(("/", 1u << 31), (files.Stat("/").Name, files.Stat("/").Mode & (1u << 31)));
        Assert.Equal("Could not find the file /a/b in container c", Assert.Throws<EngineException>(() => files.Stat("/a/b")).Message);
    }

    internal static MemoryStream Archive(params (string Name, string Text)[] members)
    {
        var stream = new MemoryStream();
        var writer = new TarWriter(stream);
        foreach (var (name, text) in members)
        {
            writer.Write(
                new TarEntry
                {
                    Type = TarEntryType.File,
                    Name = Encoding.UTF8.GetBytes(name),
                    Mode = 0b110_100_100,
                    Uid = 1234,
                },
                Encoding.UTF8.GetBytes(text)
            );
        }

        writer.Finish();
        stream.Position = 0;
        return stream;
    }

    private static List<string> Names(MemoryStream archive)
    {
        archive.Position = 0;
        var reader = new TarReader(archive, TarLimits.Default);
        var names = new List<string>();
        while (reader.Next() is { } entry)
        {
            names.Add(entry.NameText + (entry.Type == TarEntryType.Directory ? "/" : ""));
        }

        return names;
    }
}
