using System.Formats.Tar;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Tests.Layers;

/// <summary>A container that fuse-overlayfs has mounted once stays with it, so these tests use it on any kernel.</summary>
public sealed class FuseOverlayTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly LayerStore _layers;
    private readonly RootfsStore _rootfs;

    public FuseOverlayTests()
    {
        Requires.Root();
        _layers = new LayerStore(_folder["layers"]);
        _rootfs = new RootfsStore(_folder["rootfs"], _layers);
    }

    public void Dispose()
    {
        _rootfs.Remove("c");
        _folder.Dispose();
    }

    [Fact]
    public async Task Layer_has_the_whiteouts_of_overlayfs_and_no_marks()
    {
        var root = await MountAsync();
        File.Delete(root + "/gone");
        File.AppendAllText(root + "/changed", "more");
        Directory.Delete(root + "/replaced", recursive: true);
        Directory.CreateDirectory(root + "/replaced");
        Directory.CreateDirectory(root + "/etc/below");
        Directory.SetLastWriteTimeUtc(root + "/etc", DateTime.UnixEpoch);

        _rootfs.Unmount("c");

        var layer = Layer();
        Assert.Equal(
            ["changed", "etc", "etc/below", ".wh.gone", "replaced", "replaced/.wh..wh..opq"],
            layer.Select(entry => entry.Name.TrimEnd('/'))
        );
        Assert.DoesNotContain(layer.OfType<PaxTarEntry>().SelectMany(entry => entry.ExtendedAttributes.Keys), key => key.Contains("fuse"));
        Assert.Equal(DateTime.UnixEpoch, Directory.GetLastWriteTimeUtc(_rootfs.UpperPath("c") + "/etc"));
        Assert.True(File.Exists(_rootfs.Mount("c") + "/etc/hosts"), "a new directory hides the init layer");
        Assert.Empty(Directory.GetFileSystemEntries(root + "/replaced"));
    }

    [Fact]
    public async Task Layer_has_what_was_written_to_a_file_that_is_still_open()
    {
        using var file = File.OpenHandle(await MountAsync() + "/open", FileMode.CreateNew, FileAccess.Write);

        RandomAccess.Write(file, "written"u8, 0);

        Assert.Equal("written".Length, Assert.Single(Layer()).Length);
    }

    [Fact]
    public async Task Upper_directory_with_marks_does_not_become_a_layer()
    {
        await MountAsync();
        _rootfs.Unmount("c");

        _layers.Adopt([], Digest.Of("layer"u8), _rootfs.UpperPath("c"), 0);

        Assert.Null(_layers.Find(Digest.Of("layer"u8)));
    }

    [Fact]
    public void Path_that_the_options_cannot_hold_is_refused()
    {
        var error = Assert.Throws<IOException>(() => FuseOverlay.Mount([_folder["a:b"]], _folder["u"], _folder["w"], _folder["m"]));

        Assert.Contains("without commas, colons and backslashes", error.Message);
    }

    private async Task<string> MountAsync()
    {
        Requires.Programs("fuse-overlayfs");
        var tar = Tar.Of(Tar.File("gone", "x"), Tar.File("changed", "x"), Tar.Folder("replaced"), Tar.File("replaced/old", "x")).ToArray();
        await _layers.UnpackAsync([], Digest.Of(tar), () => new MemoryStream(tar), default);
        _rootfs.Create("c", [Digest.Of(tar).ToString()]);
        FuseMarks.Announce(_rootfs.UpperPath("c"));
        var root = _rootfs.MountBare("c");
        Assert.Contains($" {root} fuse.fuse-overlayfs ", await File.ReadAllTextAsync("/proc/self/mounts"));
        return root;
    }

    private List<System.Formats.Tar.TarEntry> Layer()
    {
        using var archive = new MemoryStream();
        TreeArchiver.WriteLayer(_rootfs.UpperPath("c"), archive, _layers.Ids);
        archive.Position = 0;
        using var reader = new System.Formats.Tar.TarReader(archive);
        var entries = new List<System.Formats.Tar.TarEntry>();
        while (reader.GetNextEntry(copyData: true) is { } entry)
        {
            entries.Add(entry);
        }

        return entries;
    }
}
