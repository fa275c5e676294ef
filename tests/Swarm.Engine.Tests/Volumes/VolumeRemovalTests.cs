using Swarm.Engine.Configuration;
using Swarm.Engine.Volumes;
using Swarm.Images.Archives;
using Swarm.Images.Events;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Volumes;

/// <summary>Removes the volume "bound", whose device is a directory of the host.</summary>
public sealed class VolumeRemovalTests : IDisposable
{
    private const string Name = "bound";
    private readonly TemporaryFolder _folder = new();
    private readonly VolumeStore _volumes;
    private readonly VolumeMounts _mounts;

    public VolumeRemovalTests()
    {
        Requires.Root();
        _volumes = Open();
        _mounts = new VolumeMounts(_volumes);
        var options = new Dictionary<string, string>
        {
            ["type"] = "none",
            ["o"] = "bind",
            ["device"] = _folder.Make("host"),
        };
        _volumes.Create(new VolumeCreateRequest { Name = Name, DriverOpts = options }, anonymous: false);
    }

    private string HostFile => _folder["host/file"];

    private string VolumeFolder => Path.GetDirectoryName(_volumes.DataPath(Name))!;

    public void Dispose()
    {
        OverlayMount.Unmount(_volumes.DataPath(Name));
        _folder.Dispose();
    }

    [Fact]
    public void A_volume_cannot_be_removed_during_an_import()
    {
        bool? removed = null;
        using var archive = new WatchedArchive(() => removed ??= _volumes.TryRemove(Name, static () => true));

        new VolumeArchives(_volumes, _mounts, new CopyUp(), IdMap.None).Fill(Name, archive, CancellationToken.None);

        Assert.False(removed);
        Assert.True(_volumes.TryRemove(Name, static () => true));
    }

    [Fact]
    public void Removing_a_mounted_volume_keeps_the_files_of_its_device()
    {
        MountWithFile();

        _volumes.Remove(Name);

        Assert.False(Directory.Exists(VolumeFolder));
        Assert.True(File.Exists(HostFile));
    }

    [Fact]
    public void The_next_start_completes_a_removal_and_keeps_the_files_of_the_device()
    {
        MountWithFile();
        Directory.Move(VolumeFolder, _folder[$"data/volumes/.removing-{Guid.NewGuid():N}"]);

        Assert.Empty(Open().All);

        Assert.Empty(Directory.GetFileSystemEntries(_folder["data/volumes"]));
        Assert.True(File.Exists(HostFile));
    }

    [Fact]
    public void A_manual_copy_of_a_volume_is_left_alone()
    {
        var copy = Path.Combine(_folder.Make("data/volumes/bound.bak"), "volume.json");
        File.Copy(Path.Combine(VolumeFolder, "volume.json"), copy);

        Open().Remove(Name);

        Assert.Empty(Open().All);
        Assert.True(File.Exists(copy));
    }

    [Fact]
    public void A_creation_that_an_earlier_version_began_can_be_repeated()
    {
        _folder.Make("data/volumes/half/_data");
        File.WriteAllText(_folder["data/volumes/half/volume.json.tmp"], "{");

        Open().Create(new VolumeCreateRequest { Name = "half" }, anonymous: false);

        Assert.NotNull(Open().Find("half"));
    }

    [Fact]
    public void Deleting_a_tree_stops_at_a_mount_point()
    {
        MountWithFile();

        var error = Assert.Throws<IOException>(() => Tree.Delete(VolumeFolder));

        Assert.Equal(LinuxError.Busy, error.HResult);
        Assert.True(File.Exists(HostFile));
    }

    [Fact]
    public void A_volume_with_a_file_name_that_is_not_UTF8_is_removed()
    {
        using (var data = DirectoryCalls.OpenRoot(_volumes.DataPath(Name)))
        {
            Assert.Equal(0, DirectoryCalls.MakeDirectory(data, [0xff, 0xfe]));
        }

        _volumes.Remove(Name);

        Assert.False(Directory.Exists(VolumeFolder));
    }

    private void MountWithFile()
    {
        File.WriteAllText(HostFile, "precious");
        _mounts.Acquire("user", [Name]);
        Assert.True(File.Exists(Path.Combine(_volumes.DataPath(Name), "file")));
    }

    private VolumeStore Open() =>
        new(
            new EngineOptions
            {
                DataRoot = _folder["data"],
                ExecRoot = _folder["run"],
                ShimCommand = [],
            },
            TimeProvider.System,
            new EventBus(TimeProvider.System)
        );

    /// <summary>An archive without members that reports each read.</summary>
    private sealed class WatchedArchive(Action reading) : ReadOnlyStream
    {
        private readonly MemoryStream _endMarker = new(new byte[1024]);

        public override int Read(Span<byte> buffer)
        {
            reading();
            return _endMarker.Read(buffer);
        }
    }
}
