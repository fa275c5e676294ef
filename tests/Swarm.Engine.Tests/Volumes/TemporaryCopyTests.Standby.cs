using Swarm.Engine.Containers;
using Swarm.Engine.Tests.Containers;
using Swarm.Engine.Volumes;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Layers;

namespace Swarm.Engine.Tests.Volumes;

// The two rounds of a standby's pass, on the same file systems.
public sealed partial class TemporaryCopyTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("ext4", true)]
    [InlineData("xfs", false)]
    public async Task Standby_gets_the_files_of_the_freeze_which_with_clones_ends_before_anything_is_sent(string fileSystem, bool isFrozen)
    {
        Mount(fileSystem);
        Run("head -c 20000001 /dev/urandom >table; fallocate -l 8M log; truncate -s 1G sparse; echo x >>sparse; echo row >small");
        await using var fixture = await EngineFixture.StartAsync(options => options with { DataRoot = Disk });
        var (standby, copy) = await FirstRoundAsync(fixture);
        Run("echo row | dd of=table bs=1M seek=9 conv=notrunc; echo row | dd of=log conv=notrunc; head -c 5M /dev/urandom >new");
        const string describe = "cksum table log small new; tail -c 9 sparse | cksum; stat -c %b log";
        var (expected, frozen, sentWhileFrozen) = (Run(describe), false, false);
        fixture.Engine.VolumeMoments.Began += _ => frozen = true;
        fixture.Engine.VolumeMoments.Ended += (_, _) =>
        {
            frozen = false;
            Run("echo late | tee -a small | dd of=table bs=1M seek=3 conv=notrunc; rm new");
        };
        using var sent = new MemoryStream();
        using var receiver = new WriteOnlyStream(bytes =>
        {
            sentWhileFrozen |= frozen;
            sent.Write(bytes);
        });

        await using var manifests = StandbyCopy.OpenManifests([copy]);
        await Task.Run(() => fixture.Engine.StandbyRounds.SendLast([Name], Minute, manifests, receiver, default));

        sent.Position = 0;
        Assert.NotNull(StandbyCopy.TakeLast([copy], sent));
        standby.Commit([copy]);
        standby.Settle(copy.Record.CopyId!);
        Assert.Equal((expected, isFrozen), (Run(describe, standby.Copies().Single().DataPath), sentWhileFrozen));
        Assert.InRange(sent.Length, 5 << 20, 6 << 20);
    }

    [Theory]
    [InlineData("echo row | dd of=table bs=1k seek=5000 conv=notrunc")]
    [InlineData("head -c 16k /dev/urandom | dd of=table bs=16k seek=9 conv=notrunc oflag=direct")]
    [InlineData("fallocate -p -o 1M -l 3000k table; fallocate -z -o 9M -l 64k table")]
    [InlineData("fallocate -c -o 1M -l 8k table")]
    [InlineData("truncate -s 5000001 table")]
    [InlineData("truncate -s 5000001 table; truncate -s 9M table")]
    [InlineData("head -c 9000001 /dev/urandom >>table")]
    [InlineData("for n in $(seq 1 2 3000); do echo pwrite -q -S 7 $((n * 4096)) 4k; done | xfs_io table")]
    public void Early_clone_gets_each_kind_of_change(string change)
    {
        Mount("xfs");
        Run("head -c 20000001 /dev/urandom >table");
        using var folder = DirectoryCalls.OpenRoot(Original);
        using var clones = new FileClones(new DiskReserve(Original, DiskSpace.Of, "a test"));
        var file = File.OpenHandle($"{Original}/table", share: FileShare.ReadWrite);
        var inode = DirectoryCalls.StatOf(file).Inode;
        Assert.True(clones.TryChoose(folder, file, inode, 20000001));
        clones.Prepare(default);

        Run(change);
        var expected = File.ReadAllBytes($"{Original}/table");
        var entry = new TreeEntry([], DirectoryCalls.S_IFREG, []) { Size = expected.Length, Stamp = (inode, 0, 0) };
        Assert.True(clones.TryAdd(entry, file, []));
        Run("echo late | dd of=table conv=notrunc");

        var cloned = new byte[expected.Length];
        Assert.Equal(cloned.Length, RandomAccess.Read(clones.Take(entry)!.File, cloned, 0));
        Assert.True(expected.SequenceEqual(cloned));
    }

    [Fact]
    public void Only_ranges_with_other_blocks_are_cloned_again() =>
        Assert.Equal(
            [(10, 20), (40, 50), (60, 65)],
            FileExtents.Unshared([new(0, 10, 100), new(10, 20, 900), new(20, 40, 120), new(50, 70, 150)], [new(0, 60, 100)], size: 65)
        );

    [Fact]
    public async Task Refresh_that_cannot_finish_in_time_freezes_nothing_and_names_the_remedy()
    {
        Mount("ext4");
        Run("head -c 200M /dev/zero >table");
        await using var fixture = await EngineFixture.StartAsync(options => options with { DataRoot = Disk });
        var (_, copy) = await FirstRoundAsync(fixture);
        Run("echo row >>table");
        fixture.Engine.VolumeMoments.Began += _ => Assert.Fail("the containers were frozen");
        await using var manifests = StandbyCopy.OpenManifests([copy]);

        var refusal = await Assert.ThrowsAsync<EngineException>(() =>
            Task.Run(() => fixture.Engine.StandbyRounds.SendLast([Name], TimeSpan.Zero, manifests, Stream.Null, default))
        );

        Assert.Matches("were not frozen. Keep the volumes on XFS.* swarm.volume.freeze", refusal.Message);
    }

    [Fact]
    public void Remembered_blocks_have_the_hashes_of_their_content()
    {
        var (memory, content) = (new BlockMemory(), new byte[TreeBlock.MaxLength]);
        foreach (var changed in (int[])[0, content.Length - 1, 0, content.Length - 1, 77])
        {
            content[changed] ^= 1;
            Assert.Equal(TreeBlock.Of(changed, content), memory.BlockOf(changed, content));
        }
    }

    private async Task<(VolumeStore Standby, StandbyCopy Copy)> FirstRoundAsync(EngineFixture fixture)
    {
        var standby = Open(_folder.Make("standby"));
        var copy = standby.OpenStandby([fixture.Engine.Volumes.Get(Name) with { CopyId = new string('a', 24), Generation = 1 }]).Single();
        copy.Files.Prepare(size: 0, isFinal: false, default);
        await using var manifest = copy.OpenManifest();
        using var changes = new MemoryStream();
        await Task.Run(() => fixture.Engine.StandbyRounds.SendFirst(Name, Minute, manifest, changes, default));
        changes.Position = 0;
        copy.TakeFirst(changes);
        return (standby, copy);
    }
}
