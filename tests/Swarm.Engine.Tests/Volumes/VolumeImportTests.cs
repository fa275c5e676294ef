using Swarm.Engine.Configuration;
using Swarm.Engine.Volumes;
using Swarm.Images.Events;
using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Tests.Volumes;

/// <summary>Imports into a volume with driver options, whose content passes through the daemon's disk.</summary>
public sealed class VolumeImportTests
{
    [Theory]
    [InlineData(16, 64)]
    [InlineData(64, 16)]
    public void Import_leaves_the_reserve_of_both_disks_and_can_be_tried_again(int daemonMebibytes, int volumeMebibytes)
    {
        using var daemon = new SmallDisk(daemonMebibytes << 10);
        using var device = new SmallDisk(volumeMebibytes << 10);
        var engine = new EngineOptions
        {
            DataRoot = Path.Combine(daemon.Folder, "data"),
            ExecRoot = Path.Combine(daemon.Folder, "exec"),
            ShimCommand = [],
        };
        var volumes = new VolumeStore(engine, TimeProvider.System, new EventBus(TimeProvider.System));
        var options = new Dictionary<string, string>
        {
            ["type"] = "none",
            ["o"] = "bind",
            ["device"] = device.Folder,
        };
        volumes.Create(new VolumeCreateRequest { Name = "bound", DriverOpts = options }, anonymous: false);
        var archives = new VolumeArchives(volumes, new VolumeMounts(volumes), new CopyUp(), IdMap.None);

        var error = Assert.Throws<IOException>(() => archives.Fill("bound", Tar.Of(Tar.File("large", new string('x', 31 << 19))), default));

        Assert.EndsWith("1 MiB are reserved", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(device.Folder));
        archives.Fill("bound", Tar.Of(Tar.File("small", "x")), default);
        Assert.Equal(["small"], Directory.EnumerateFileSystemEntries(device.Folder).Select(Path.GetFileName));
    }
}
