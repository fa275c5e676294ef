using System.IO.Compression;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Tests.Layers;

public sealed class LayerStoreTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly LayerStore _layers;
    private readonly RootfsStore _rootfs;

    public LayerStoreTests()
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
    public async Task Upper_layers_hide_and_replace_lower_content()
    {
        var lower = await Unpack(
            [],
            Tar.Of(
                Tar.Folder("keep"),
                Tar.File("keep/a", "a"),
                Tar.File("gone", "x"),
                Tar.Folder("opaque", 0b111_000_000),
                Tar.File("opaque/old", "x"),
                Tar.Folder("tmp", 0b001_111_111_111)
            )
        );
        var upper = await Unpack(
            [lower],
            Tar.Of(
                Tar.File(".wh.gone"),
                Tar.File("opaque/.wh..wh..opq"),
                Tar.File("opaque/new", "n"),
                Tar.File("tmp/t", "t"),
                Tar.File("keep/a", "b")
            )
        );

        _rootfs.Create("c", [lower.ToString(), upper.ToString()]);
        var root = _rootfs.Mount("c");

        Assert.Equal("b", File.ReadAllText(Path.Combine(root, "keep/a")));
        Assert.False(File.Exists(Path.Combine(root, "gone")));
        Assert.Equal(["new"], Directory.GetFiles(Path.Combine(root, "opaque")).Select(Path.GetFileName));
        Assert.Equal((UnixFileMode)0b001_111_111_111, File.GetUnixFileMode(Path.Combine(root, "tmp")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Recreated_directory_shows_only_the_content_of_its_layer(bool whiteoutFirst)
    {
        var lower = await Unpack([], Tar.Of(Tar.File("d/sub/old", "x")));
        var whiteout = Tar.File("d/.wh.sub");
        TarEntry[] own = [Tar.Folder("d/sub"), Tar.File("d/sub/own", "x")];
        var upper = await Unpack([lower], Tar.Of(whiteoutFirst ? [whiteout, .. own] : [.. own, whiteout]));

        _rootfs.Create("c", [lower.ToString(), upper.ToString()]);

        Assert.Equal(["own"], Directory.GetFiles(Path.Combine(_rootfs.Mount("c"), "d/sub")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Describe_returns_the_directories_of_the_overlay()
    {
        var lower = await Unpack([], Tar.Of(Tar.File("a", "a")));
        var upper = await Unpack([lower], Tar.Of(Tar.File("b", "b")));
        _rootfs.Create("c", [lower.ToString(), upper.ToString()]);
        File.WriteAllText(Path.Combine(_rootfs.Mount("c"), "own"), "x");

        var folders = _rootfs.Describe("c")!;
        Assert.True(
            File.Exists(Path.Combine(folders["UpperDir"], "own"))
                && File.Exists(Path.Combine(folders["MergedDir"], "a"))
                && Directory.Exists(folders["WorkDir"])
        );
        var lowers = folders["LowerDir"].Split(':');
        Assert.True(File.Exists(Path.Combine(lowers[0], "b")) && File.Exists(Path.Combine(lowers[1], "a")));
        Assert.Null(_rootfs.Describe("other"));
    }

    [Fact]
    public async Task Changes_of_a_container_become_a_layer_with_the_same_view()
    {
        var lower = await Unpack([], Tar.Of(Tar.File("a", "a"), Tar.Folder("d"), Tar.File("d/x", "x")));
        _rootfs.Create("c", [lower.ToString()]);
        var root = _rootfs.Mount("c");
        File.Delete(Path.Combine(root, "a"));
        Directory.Delete(Path.Combine(root, "d"), recursive: true);
        Directory.CreateDirectory(Path.Combine(root, "d"));
        File.WriteAllText(Path.Combine(root, "d/y"), "y");
        var tar = new MemoryStream();
        TreeArchiver.Write(_rootfs.UpperPath("c"), tar, WhiteoutForm.Overlay);
        tar.Position = 0;
        Assert.Contains(Tar.Read(tar), entry => entry.NameText == ".wh.a");
        tar.Position = 0;
        var upper = await Unpack([lower], tar);
        _rootfs.Remove("c");

        _rootfs.Create("c", [lower.ToString(), upper.ToString()]);

        root = _rootfs.Mount("c");
        Assert.False(File.Exists(Path.Combine(root, "a")));
        Assert.Equal(["y"], Directory.GetFiles(Path.Combine(root, "d")).Select(Path.GetFileName));
    }

    /// <summary>The paths of 200 layers take 30 KB, but mount(2) accepts only 4 KB of options.</summary>
    [Fact]
    public async Task Two_hundred_layers_are_mounted()
    {
        var stack = new List<Digest>();
        for (var i = 0; i < 200; i++)
        {
            stack.Add(await Unpack(stack, Tar.Of(Tar.File($"f{i}", $"{i}"))));
        }

        _rootfs.Create("c", [.. stack.Select(id => id.ToString())]);

        Assert.Equal(200, Directory.GetFiles(_rootfs.Mount("c"), "f*").Length);
    }

    [Fact]
    public async Task Mount_is_idempotent_and_survives_a_restart_of_the_store()
    {
        var layer = await Unpack([], Tar.Of(Tar.File("a", "a")));
        _rootfs.Create("c", [layer.ToString()]);
        var root = _rootfs.Mount("c");
        File.WriteAllText(Path.Combine(root, "mine"), "kept");

        var again = new RootfsStore(_folder["rootfs"], new LayerStore(_folder["layers"]));
        Assert.Equal(root, again.Mount("c"));
        Assert.Equal("kept", File.ReadAllText(Path.Combine(root, "mine")));
        Assert.Single(File.ReadLines("/proc/self/mountinfo"), line => line.Contains(root, StringComparison.Ordinal));
        again.Unmount("c");
        Assert.Empty(Directory.GetFileSystemEntries(root));
        Assert.Equal("kept", File.ReadAllText(Path.Combine(again.Mount("c"), "mine")));
        again.Remove("c");
        again.Remove("c");
        Assert.False(Directory.Exists(_folder["rootfs/c"]));
    }

    [Fact]
    public void Image_without_layers_has_an_empty_writable_root()
    {
        _rootfs.Create("c", []);
        File.WriteAllText(Path.Combine(_rootfs.Mount("c"), "x"), "x");
    }

    [Fact]
    public async Task Layer_with_a_wrong_diff_id_is_rejected_and_leaves_nothing()
    {
        var error = await Assert.ThrowsAsync<InvalidDataException>(() =>
            _layers.UnpackAsync([], Digest.Of("other"u8), () => Tar.Of(Tar.File("a", "a")), default)
        );
        Assert.Contains("has diff id", error.Message);
        Assert.Empty(Directory.GetFileSystemEntries(_folder["layers"]));
    }

    [Fact]
    public async Task Truncated_compressed_layer_is_rejected_and_leaves_nothing()
    {
        var tar = Tar.Of(Tar.File("a", new string('x', 100_000))).ToArray();
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.NoCompression, leaveOpen: true))
        {
            gzip.Write(tar);
        }

        var cut = compressed.ToArray()[..50_000];
        await Assert.ThrowsAsync<InvalidDataException>(() => _layers.UnpackAsync([], Digest.Of(tar), () => new MemoryStream(cut), default));
        Assert.Empty(Directory.GetFileSystemEntries(_folder["layers"]));
    }

    [Fact]
    public async Task Concurrent_callers_share_one_extraction()
    {
        var tar = Tar.Of(Tar.File("a", "a")).ToArray();
        var opened = 0;
        var all = Enumerable
            .Range(0, 16)
            .Select(_ =>
                Task.Run(() =>
                    _layers.UnpackAsync(
                        [],
                        Digest.Of(tar),
                        () =>
                        {
                            Interlocked.Increment(ref opened);
                            return new MemoryStream(tar);
                        },
                        default
                    )
                )
            );
        await Task.WhenAll(all);
        Assert.Equal(1, opened);
    }

    [Fact]
    public async Task Deleted_layer_exists_until_its_last_lease_is_released()
    {
        var id = ChainId.Of([await Unpack([], Tar.Of(Tar.File("a", "a")))])[^1];
        _layers.Lease([id]);
        _layers.Lease([id]);
        Assert.False(_layers.TryDelete(id));
        _layers.Release([id]);
        Assert.NotNull(_layers.Find(id));
        _layers.Release([id]);
        Assert.Null(_layers.Find(id));
    }

    [Fact]
    public async Task Deletion_of_a_reused_layer_is_cancelled()
    {
        var id = ChainId.Of([await Unpack([], Tar.Of(Tar.File("a", "a")))])[^1];
        _layers.Lease([id]);
        _layers.TryDelete(id);
        _layers.CancelDeletion([id]);
        _layers.Release([id]);
        Assert.NotNull(_layers.Find(id));
    }

    [Fact]
    public void Leftovers_of_a_crash_are_deleted_at_startup()
    {
        Directory.CreateDirectory(_folder["layers/tmp-0123456789abcdef0123456789abcdef/diff"]);
        Directory.CreateDirectory(_folder["rootfs/.tmp-0123456789abcdef0123456789abcdef/upper"]);
        _ = new RootfsStore(_folder["rootfs"], new LayerStore(_folder["layers"]));
        Assert.False(Directory.Exists(_folder["layers/tmp-0123456789abcdef0123456789abcdef"]));
        Assert.False(Directory.Exists(_folder["rootfs/.tmp-0123456789abcdef0123456789abcdef"]));
    }

    [Theory]
    [InlineData("../c")]
    [InlineData("")]
    [InlineData(".empty")]
    public void Invalid_container_id_is_rejected(string id) => Assert.Throws<EngineException>(() => _rootfs.Create(id, []));

    private async Task<Digest> Unpack(IReadOnlyList<Digest> parents, MemoryStream tar)
    {
        var diffId = Digest.Of(tar.ToArray());
        await _layers.UnpackAsync(parents, diffId, () => new MemoryStream(tar.ToArray()), default);
        return diffId;
    }
}
