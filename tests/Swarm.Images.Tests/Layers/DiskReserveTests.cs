using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Images.Tests.Images;

namespace Swarm.Images.Tests.Layers;

public sealed class DiskReserveTests
{
    private const int Mebibyte = 1 << 20;

    [Fact]
    public void Many_writers_together_do_not_fill_the_disk()
    {
        var disk = new DiskSpace(Free: 1L << 30, Total: 100L << 30);
        var writers = Enumerable.Range(0, 32).Select(_ => new DiskReserve("/", _ => disk, "a test")).ToList();
        Assert.Throws<IOException>(() =>
        {
            for (var turn = 0; disk.Free > 0; turn++)
            {
                writers[turn % writers.Count].Take(Mebibyte);
                disk = disk with { Free = disk.Free - Mebibyte };
            }
        });
        Assert.InRange(disk.Free, DiskReserve.Reserve(disk.Total) / 2, disk.Total);
    }

    [Theory]
    [InlineData("f{0}", 100)]
    [InlineData("{0}/implied/f", 300)]
    public void Each_empty_file_and_implied_directory_costs_a_block(string name, int blocks)
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        var archive = Tar.Of([.. Enumerable.Range(0, 100).Select(number => Tar.File(name.Replace("{0}", $"{number}")))]);
        long charged = 0;
        ArchiveExtractor.Extract(archive, folder.Make("root"), new ExtractOptions { Writing = bytes => charged += bytes });
        Assert.Equal(blocks * 4096, charged);
    }

    [Fact]
    public async Task Download_leaves_the_reserve_if_the_disk_fills_after_it_has_begun()
    {
        using var disk = new SmallDisk(kibibytes: 32 << 10);
        using var fixture = await ImageFixture.OpenAsync(disk.Folder);
        var image = FakeImage.Of([Tar.Of(Tar.File("a", new string('x', 8 * Mebibyte))).ToArray()], compress: plain => plain);
        image.Before = async (digest, _) =>
        {
            if (digest == image.LayerDigests[0])
            {
                await File.WriteAllBytesAsync(Path.Combine(disk.Folder, "other"), new byte[26 * Mebibyte]);
            }
        };
        using var registry = image.Serve();

        var error = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.PullAsync($"{registry.Host}/a:1", null, null, default));

        Assert.StartsWith("no space left on device: a download needs", error.Message, StringComparison.Ordinal);
        Assert.Single(image.Requested, image.LayerDigests[0]);
    }

    [Fact]
    public async Task Load_leaves_the_reserve_if_the_disk_fills_after_it_has_begun()
    {
        using var disk = new SmallDisk(kibibytes: 32 << 10);
        using var fixture = await ImageFixture.OpenAsync(disk.Folder);
        using var archive = new Competing(Tar.Of(Tar.File("a", new string('x', 8 * Mebibyte))), Path.Combine(disk.Folder, "other"));

        var error = await Assert.ThrowsAsync<IOException>(() => fixture.Images.LoadAsync(archive, default));

        Assert.EndsWith("2 MiB are reserved", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Takes most of the disk when a part of the archive has been read.</summary>
    private sealed class Competing(Stream archive, string other) : ReadOnlyStream
    {
        public override int Read(Span<byte> buffer)
        {
            if (archive.Position > Mebibyte && !File.Exists(other))
            {
                File.WriteAllBytes(other, new byte[26 * Mebibyte]);
            }

            return archive.Read(buffer);
        }
    }
}
