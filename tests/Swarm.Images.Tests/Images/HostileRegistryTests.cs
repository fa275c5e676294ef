using System.Globalization;
using System.Security.Cryptography;
using Swarm.Images.Archives;
using Swarm.Images.Images;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>Pulls from broken or malicious registries, and cancelled pulls, leave nothing behind.</summary>
public sealed class HostileRegistryTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public HostileRegistryTests() => Requires.Root();

    [Fact]
    public async Task Layer_with_a_wrong_diff_id_is_rejected()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = FakeImage.Of([Tar.Of(Tar.File("a", "x")).ToArray()], [Digest.Of("something else"u8).ToString()]);
        Assert.Contains("layer content has diff id", await GetErrorAsync(fixture, image), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Image_does_not_get_a_local_layer_that_its_repository_lacks()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = FakeImage.Of([Tar.Of(Tar.File("private", "x")).ToArray()]);
        using var registry = image.Serve();
        await fixture.Images.PullAsync($"{registry.Host}/private:1", null, null, default);
        image.WithLayersElsewhere();
        var error = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default));
        Assert.StartsWith($"the repository does not have {image.LayerDigests[0]}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_larger_than_the_disk_leaves_the_reserve()
    {
        var (archive, _) = Filled(64L << 20, 64L << 20, 1, zstd: true);
        var error = await GetErrorOnSmallDiskAsync<IOException>("32m", fixture =>
            fixture.Images.ImportAsync(new MemoryStream(archive), new ImageImport(), default)
        );
        Assert.EndsWith("2 MiB are reserved", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Truncated_layer_is_rejected()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var whole = Tar.Of(Tar.File("a", new string('x', 100_000))).ToArray();
        var gzip = FakeImage.Gzip(whole);
        await GetErrorAsync(fixture, FakeImage.OfBlobs([gzip[..(gzip.Length / 2)]], [Digest.Of(whole).ToString()]));
        await GetErrorAsync(fixture, FakeImage.OfBlobs([FakeImage.Gzip(whole[..50_000])], [Digest.Of(whole[..50_000]).ToString()]));
    }

    [Theory]
    [InlineData("../escaped")]
    [InlineData("a/../../escaped")]
    public async Task Layer_with_a_path_outside_the_root_is_rejected(string name)
    {
        using var fixture = await ImageFixture.OpenAsync();
        await GetErrorAsync(fixture, FakeImage.Of([Tar.Of(Tar.File(name, "x")).ToArray()]));
        Assert.Empty(Directory.EnumerateFiles(fixture.Folder["data"], "escaped", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Layer_does_not_follow_links_of_lower_layers_out_of_the_root()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var outside = fixture.Folder["outside"];
        Directory.CreateDirectory(outside);
        var image = FakeImage.Of([Tar.Of(Tar.Link("a", outside)).ToArray(), Tar.Of(Tar.File("a/escaped", "x")).ToArray()]);
        using var registry = image.Serve();
        await fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default);
        Assert.Empty(Directory.EnumerateFileSystemEntries(outside));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Runs_of_zeros_are_stored_as_holes(bool zstd)
    {
        const long size = 128L << 20;
        using var fixture = await ImageFixture.OpenAsync();
        var (blob, diffId) = Filled(size, size, 0, zstd);
        using var registry = FakeImage.OfBlobs([blob], [diffId]).Serve();

        var image = await fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default);

        var file = Directory.EnumerateFiles(fixture.Folder["data/layers"], "zeros", SearchOption.AllDirectories).Single();
        Assert.Equal(size, new FileInfo(file).Length);
        Assert.InRange(512 * long.Parse(Tar.Run("stat", "-c", "%b", file), CultureInfo.InvariantCulture), 0, 16 << 20);
        Assert.Equal(size, image.Size);
    }

    [Fact]
    public async Task Layer_larger_than_the_free_space_is_rejected_and_deleted()
    {
        using var folder = new TemporaryFolder();
        const long Total = 10L << 30;
        var free = DiskReserve.Reserve(Total) + (12L << 20);
        var layers = new LayerStore(folder["layers"]) { Disk = _ => new DiskSpace(free -= 4L << 20, Total) };
        var noise = new byte[4 << 20];
        RandomNumberGenerator.Fill(noise);
        var layer = Tar.Of([.. Enumerable.Range(0, 4).Select(i => Tar.File($"{i}", Convert.ToHexString(noise)))]).ToArray();

        var error = await Assert.ThrowsAsync<IOException>(async () =>
            await layers.UnpackAsync([], Digest.Of(layer), () => new MemoryStream(layer), default)
        );

        Assert.StartsWith("no space left on device: ", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder["layers"]));
        free = long.MaxValue / 2;
        Assert.NotNull(await layers.UnpackAsync([], Digest.Of(layer), () => new MemoryStream(layer), default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Decompression_bomb_is_rejected_before_the_disk_is_full(bool zstd)
    {
        // The header claims 20 GB; a quarter of a gigabyte follows, compressed to a few MB.
        var (blob, diffId) = Filled(20L << 30, 256L << 20, 1, zstd);
        using var registry = FakeImage.OfBlobs([blob], [diffId]).Serve();
        var error = await GetErrorOnSmallDiskAsync<EngineException>("128m", fixture =>
            fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default)
        );
        Assert.Equal(500, error.Status);
        Assert.StartsWith("no space left on device: ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blob_larger_than_the_free_space_is_not_requested()
    {
        var image = FakeImage.OfBlobs([RandomNumberGenerator.GetBytes(5 << 20)], [Digest.Of("never unpacked"u8).ToString()]);
        using var registry = image.Serve();
        var error = await GetErrorOnSmallDiskAsync<EngineException>("4m", fixture =>
            fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default)
        );
        Assert.Equal(500, error.Status);
        Assert.StartsWith("no space left on device: a download needs 5 MiB", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(image.LayerDigests[0], image.Requested);
    }

    [Theory]
    [InlineData(20L << 30)]
    [InlineData(64L << 20)]
    public async Task Archive_larger_than_the_disk_is_not_loaded(long size)
    {
        var (archive, _) = Filled(size, 64L << 20, 0, zstd: true);
        var error = await GetErrorOnSmallDiskAsync<IOException>("32m", fixture =>
            fixture.Images.LoadAsync(new MemoryStream(archive), default)
        );
        Assert.StartsWith("no space left on device: ", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Concurrent_pulls_share_downloads_and_survive_a_cancelled_one(bool cancelsFirst)
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = FakeImage.Of([Tar.Of(Tar.File("a", "x")).ToArray()]);
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resume = new TaskCompletionSource();
        image.Before = async (digest, _) =>
        {
            if (digest == image.LayerDigests[0])
            {
                requested.TrySetResult();
                await resume.Task;
            }
        };
        using var registry = image.Serve();
        using var cancelled = new CancellationTokenSource();
        var waiting = 0;
        var bothWait = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Count(PullProgress step)
        {
            if (step.Status == "Pulling fs layer" && Interlocked.Increment(ref waiting) == 2)
            {
                bothWait.TrySetResult();
            }
        }

        var first = fixture.Images.PullAsync($"{registry.Host}/a:1", null, Count, cancelled.Token);
        var second = fixture.Images.PullAsync($"{registry.Host}/b:1", null, Count, default);
        await Task.WhenAll(requested.Task, bothWait.Task).WaitAsync(Limit);
        if (cancelsFirst)
        {
            await cancelled.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first).WaitAsync(Limit);
        }

        resume.SetResult();
        await Task.WhenAll(cancelsFirst ? [second] : [first, second]).WaitAsync(Limit);

        // A pull reports a layer just before it joins the download, which the cancellation may end in between.
        Assert.InRange(image.Requested.Count(digest => digest == image.LayerDigests[0]), 1, cancelsFirst ? 2 : 1);
        string[] names = cancelsFirst ? ["b"] : ["a", "b"];
        Assert.Equal(names.Select(name => $"{registry.Host}/{name}:1"), Assert.Single(fixture.Images.List()).RepoTags.Order());
    }

    [Fact]
    public async Task Cancelled_pull_stops_and_can_be_repeated()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = FakeImage.Of([Tar.Of(Tar.File("a", "x")).ToArray()]);
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var never = new TaskCompletionSource();
        image.Before = (digest, _) =>
        {
            if (digest != image.LayerDigests[0])
            {
                return Task.CompletedTask;
            }

            requested.TrySetResult();
            return never.Task;
        };
        using var registry = image.Serve();
        using var cancelled = new CancellationTokenSource();
        var pull = fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, cancelled.Token);
        await requested.Task.WaitAsync(Limit);
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pull).WaitAsync(Limit);
        Assert.Empty(fixture.Images.List());
        Assert.Empty(Directory.EnumerateFileSystemEntries(fixture.Folder["data/layers"]));

        image.Before = null;
        Assert.NotNull(await fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default));
    }

    [Fact]
    public async Task Extraction_stops_when_all_waiters_are_cancelled()
    {
        using var folder = new TemporaryFolder();
        var layers = new LayerStore(folder["layers"]);
        var layer = Tar.Of(Tar.File("a", new string('x', 1_000_000))).ToArray();
        using var source = new SlowStream(layer);
        using var one = new CancellationTokenSource();
        using var other = new CancellationTokenSource();
        var first = layers.UnpackAsync([], Digest.Of(layer), () => source, one.Token);
        var second = layers.UnpackAsync([], Digest.Of(layer), () => throw new InvalidOperationException("unpacked twice"), other.Token);
        await source.Reading.WaitAsync(Limit);

        await one.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first).WaitAsync(Limit);
        Assert.False(second.IsCompleted);
        await other.CancelAsync().WaitAsync(Limit);
        source.Resume();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second).WaitAsync(Limit);
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder["layers"]));

        await layers.UnpackAsync([], Digest.Of(layer), () => new MemoryStream(layer), default).WaitAsync(Limit);
    }

    /// <summary>Expects a pull to fail without leftovers. Returns the error message.</summary>
    private static async Task<string> GetErrorAsync(ImageFixture fixture, FakeImage image)
    {
        using var registry = image.Serve();
        var error = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default));
        Assert.Equal(500, error.Status);
        AssertEmpty(fixture);
        return error.Message;
    }

    /// <summary>Expects an action to fail on a disk of the given size without using space permanently.</summary>
    private static async Task<TException> GetErrorOnSmallDiskAsync<TException>(string bytes, Func<ImageFixture, Task> attempt)
        where TException : Exception
    {
        using var folder = new TemporaryFolder();
        var disk = folder.Make("disk");
        Tar.Run("mount", "-t", "tmpfs", "-o", $"size={bytes}", "tmpfs", disk);
        try
        {
            using var fixture = await ImageFixture.OpenAsync(disk);
            var before = DiskSpace.Of(disk);
            var error = await Assert.ThrowsAsync<TException>(() => attempt(fixture));
            AssertEmpty(fixture);
            Assert.InRange(DiskSpace.Of(disk).Free, before.Free - (64 << 10), before.Total);
            return error;
        }
        finally
        {
            Tar.Run("umount", "-l", disk); // lazy, because a process forked by a parallel test holds files open until its exec
        }
    }

    private static void AssertEmpty(ImageFixture fixture)
    {
        Assert.Empty(fixture.Images.List());
        Assert.Equal(0, fixture.Blobs);
        Assert.Empty(Directory.EnumerateFileSystemEntries(fixture.Data("layers")));
        Assert.Empty(Directory.EnumerateFileSystemEntries(fixture.Data("blobs/ingest")));
    }

    /// <summary>
    /// Creates a compressed archive with one file that repeats a byte. Also returns the digest of the uncompressed
    /// archive.
    /// </summary>
    /// <param name="declaredSize">Size of the file in its header.</param>
    private static (byte[] Blob, string DiffId) Filled(long declaredSize, long size, byte content, bool zstd)
    {
        using var blob = new MemoryStream();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using (
            Stream compressed = zstd
                ? new ZstdSharp.CompressionStream(blob, 1, leaveOpen: true)
                : new System.IO.Compression.GZipStream(blob, System.IO.Compression.CompressionLevel.Fastest, leaveOpen: true)
        )
        {
            var writer = new TarWriter(new Tee(compressed, hash));
            writer.Write(
                new TarEntry
                {
                    Type = TarEntryType.File,
                    Name = "zeros"u8.ToArray(),
                    Mode = 0b110_100_100,
                    Size = declaredSize,
                }
            );
            var chunk = new byte[1 << 20];
            chunk.AsSpan().Fill(content);
            for (var left = size; left > 0; left -= chunk.Length)
            {
                writer.WriteContent(chunk);
            }

            if (declaredSize == size)
            {
                writer.Finish();
            }
        }

        return (blob.ToArray(), Digest.FromHash(hash.GetHashAndReset()).ToString());
    }

    private sealed class Tee(Stream output, IncrementalHash hash) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            hash.AppendData(buffer);
            output.Write(buffer);
        }
    }

    /// <summary>Returns a first chunk immediately and the rest after <see cref="Resume"/>.</summary>
    private sealed class SlowStream(byte[] content) : ReadOnlyStream
    {
        private readonly MemoryStream _content = new(content);
        private readonly TaskCompletionSource _reading = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _resume = new();

        public Task Reading => _reading.Task;

        public void Resume() => _resume.TrySetResult();

        public override int Read(Span<byte> buffer)
        {
            if (_content.Position > 0)
            {
                _reading.TrySetResult();
                _resume.Task.Wait();
            }

            return _content.Read(buffer[..Math.Min(buffer.Length, 4096)]);
        }
    }
}
