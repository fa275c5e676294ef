using System.Diagnostics;
using System.Formats.Tar;
using System.IO.MemoryMappedFiles;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Tests.Containers;
using Swarm.Engine.Volumes;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images.Archives;
using Swarm.Images.Events;
using Swarm.Images.Layers;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Volumes;

/// <summary>Copies the volume "data" in two rounds, on a file system that clones files and on one that does not.</summary>
public sealed partial class TemporaryCopyTests : IDisposable
{
    private const string Name = "data";

    private readonly TemporaryFolder _folder = new();

    private string Disk => _folder["disk"];

    private string Original => $"{Disk}/volumes/{Name}/_data";

    public void Dispose()
    {
        // An engine adds a mount of its own to its data root.
        while (Directory.Exists(Disk) && OverlayMount.IsMountPoint(Disk))
        {
            MountNamespace.DetachLazy(Disk);
        }

        _folder.Dispose();
    }

    [Theory]
    [InlineData("ext4")]
    [InlineData("xfs")]
    public async Task Second_round_copies_each_kind_of_change_and_no_other_file(string fileSystem)
    {
        var volumes = Mount(fileSystem);
        Run(
            """
            for name in quiet patched shrunk grown holed gone to-folder mapped backdated linked; do head -c 300001 /dev/urandom >$name; done
            mkdir -p a/b to-file; echo x >a/b/f; echo x >to-file/f; ln linked a/hard; ln -s quiet link; mkfifo pipe; : >empty
            truncate -s 1G sparse; echo x | dd of=sparse bs=1M seek=500 conv=notrunc; fallocate -l 1M reserved; chown 999 .; chmod 700 .
            """
        );
        using var file = MemoryMappedFile.CreateFromFile($"{Original}/mapped");
        using var view = file.CreateViewAccessor();
        view.Write(0, 1);
        using var copies = new TemporaryCopies(volumes);

        // Only the kernel's clock can age a file.
        await Task.Delay(TreeSender.StampResolution + TimeSpan.FromSeconds(1));
        copies.Add(Name, () => true, default);
        var (copy, changed) = copies.Of(Name);
        var quiet = Run($"stat -c '%i %z' {copy}/quiet");
        view.Write(0, 2);
        Run(
            """
            echo x | dd of=patched bs=1k seek=9 conv=notrunc; truncate -s 5001 shrunk; echo x >>grown; fallocate -p -o 8k -l 64k holed
            rm gone to-folder linked; mkdir to-folder; rm -r to-file; echo x >to-file; echo other >linked; ln -sf gone link; mv a/b a/c
            touch -r backdated ../time; echo x | dd of=backdated conv=notrunc; touch -r ../time backdated; chmod 4755 grown
            """
        );
        copies.Complete(default);

        const string describe = """
            tar -cS --sort=name --numeric-owner --format=posix . | tar -tvv --full-time
            find . -type f -size -9M -print0 | sort -z | xargs -0 cksum
            dd if=sparse bs=1M skip=499 count=2 status=none | cksum; stat -c %b reserved
            """;
        Assert.Equal(Run(describe), Run($"cd {copy}; {describe}"));
        Assert.Equal((quiet, 0), (Run($"stat -c '%i %z' {copy}/quiet"), changed.Count));
    }

    [Fact]
    public void Volume_that_fills_most_of_its_disk_is_cloned()
    {
        using var copies = new TemporaryCopies(Mount("xfs"));
        Run("head -c 150M /dev/zero >table; echo row >>table");

        copies.Add(Name, () => true, default);
        copies.Complete(default);

        Run($"cmp table {copies.Of(Name).Path}/table");
    }

    [Fact]
    public async Task Export_without_room_for_a_copy_says_so_and_has_all_data()
    {
        Mount("ext4", megabytes: 32);
        Run("head -c 16M /dev/zero >table");
        await using var fixture = await EngineFixture.StartAsync(options => options with { DataRoot = Disk });
        using var export = new MemoryStream();

        await Task.Run(() => fixture.Engine.VolumeExporter.Export(Request, export, default));

        export.Position = 0;
        var report = await FreezeReport.ReadAsync(export, default);
        Assert.Null(report.Duration);
        Assert.Contains("a copy of volume data needs 17 MiB", report.Reason, StringComparison.Ordinal);
        await TarFile.ExtractToDirectoryAsync(export, _folder.Make("restored"), overwriteFiles: false);
        Run($"cmp table {_folder["restored"]}/table; test ! -e ../_backup-*");
    }

    [Fact]
    public async Task Export_gives_up_its_copy_when_the_disk_fills_up_although_the_receiver_hangs()
    {
        Mount("ext4", megabytes: 32);
        Run("head -c 4M /dev/zero | tee first >second");
        await using var fixture = await EngineFixture.StartAsync(options => options with { DataRoot = Disk });
        var fill = new Lazy<string>(() =>
            Run("cat /dev/zero >../filler || true; timeout 60 sh -c 'while [ -e ../_backup-* ]; do sleep 0.05; done'")
        );
        using var receiver = new WriteOnlyStream(_ => GC.KeepAlive(fill.Value));

        var failure = await Assert.ThrowsAsync<IOException>(() =>
            Task.Run(() => fixture.Engine.VolumeExporter.Export(Request with { ReportsFreeze = false }, receiver, default))
        );

        Assert.StartsWith("the backup has deleted its copy", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Copy_is_in_no_list_and_the_next_start_deletes_it()
    {
        var volumes = Mount("ext4");
        Run("echo row >table; mkdir ../_backup-of-the-operator");
        using var copies = new TemporaryCopies(volumes);
        copies.Add(Name, () => true, default);
        Assert.Equal(Original, Assert.Single(volumes.Copies()).DataPath);
        Assert.True(File.Exists($"{copies.Of(Name).Path}/table"));
        volumes.DeleteOldBackupCopies();
        copies.RequireWhole();

        Open().DeleteOldBackupCopies();

        Assert.Equal("_backup-of-the-operator\n_data\nvolume.json\nrow\n", Run("LC_ALL=C ls ..; cat table"));
    }

    [Fact]
    public async Task Receiver_that_hangs_keeps_the_volume_from_a_removal_but_not_from_a_move()
    {
        Mount("ext4", megabytes: 32);
        Run("head -c 4M /dev/zero | tee first >second");
        await using var fixture = await EngineFixture.StartAsync(options => options with { DataRoot = Disk });
        var volumes = fixture.Engine.Volumes;
        var data = VolumeStore.DataOf(volumes.Get(Name)).Id;
        volumes.Install(data, (data, 1), _ => { });
        using var receiver = new WriteOnlyStream(_ =>
        {
            Assert.False(volumes.TryRemove(Name, () => true));
            volumes.SetAside(data, known: null, _ => { });
        });

        var failure = await Assert.ThrowsAsync<IOException>(() =>
            Task.Run(() => fixture.Engine.VolumeExporter.Export(Request with { ReportsFreeze = false }, receiver, default))
        );

        Assert.Equal("volume data has moved or was replaced during its backup", failure.Message);
        volumes.DeleteOldBackupCopies();
        Assert.Equal("first\n", Run("find volumes -name first -printf '%f\\n'", Disk));
    }

    private static ExportRequest Request =>
        new([Name], Pause: true, PauseLimit: null, IsSparse: false, ListsChanges: false) { ReportsFreeze = true };

    /// <param name="megabytes">XFS needs 300.</param>
    private VolumeStore Mount(string fileSystem, int megabytes = 300)
    {
        Requires.Root();
        Requires.That(File.Exists("/dev/loop-control"), "loop devices");
        Requires.Programs($"mkfs.{fileSystem}");
        Run($"truncate -s {megabytes}M image; mkfs.{fileSystem} -q image; mkdir disk; mount -o loop image disk", _folder.Path);
        var volumes = Open();
        volumes.Create(new VolumeCreateRequest { Name = Name }, anonymous: false);
        return volumes;
    }

    private VolumeStore Open(string? dataRoot = null) =>
        new(
            new EngineOptions
            {
                DataRoot = dataRoot ?? Disk,
                ExecRoot = _folder["run"],
                ShimCommand = [],
            },
            TimeProvider.System,
            new EventBus(TimeProvider.System)
        );

    private string Run(string script, string? folder = null)
    {
        var start = new ProcessStartInfo("bash", ["-ec", "exec 2>&1\n" + script])
        {
            WorkingDirectory = folder ?? Original,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, output);
        return output;
    }
}
