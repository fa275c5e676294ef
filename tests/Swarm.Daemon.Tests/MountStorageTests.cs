using Swarm.Daemon.Projects;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon.Tests;

public sealed class MountStorageTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("swarm-storage-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("ext4", "rw", "Device")]
    [InlineData("ext4", "ro", "Nowhere")]
    [InlineData("fuse.mergerfs", "rw", "Device")]
    [InlineData("unheard-of", "rw", "Device")]
    [InlineData("nfs4", "rw", "Server")]
    [InlineData("fuse.glusterfs", "rw", "Server")]
    [InlineData("tmpfs", "rw", "Nowhere")]
    [InlineData("sysfs", "rw", "Nowhere")]
    public void File_system_of_a_path_says_where_its_writes_end_up(string type, string mode, string place) =>
        Assert.Equal(place, $"{MountStorage.PlaceOf("/my data/db", [Line(@"/my\040data", type, mode), Line("/", "xfs")])}");

    [Fact]
    public void Link_is_followed_to_a_file_server_and_no_further()
    {
        Directory.CreateDirectory($"{_root}/nfs");
        File.CreateSymbolicLink($"{_root}/data", "nfs/inner");
        File.CreateSymbolicLink($"{_root}/nfs/inner", "/");

        Assert.Equal(MountPlace.Server, MountStorage.PlaceOf($"{_root}/data/db", [Line("/", "xfs"), Line($"{_root}/nfs", "nfs")]));
    }

    [Fact]
    public void Link_to_itself_ends_the_search()
    {
        File.CreateSymbolicLink($"{_root}/loop", "loop");

        Assert.Equal(MountPlace.Device, MountStorage.PlaceOf($"{_root}/loop", [Line("/", "xfs")]));
    }

    [Fact]
    public void Socket_on_a_disk_holds_no_data_whatever_its_name()
    {
        using var socket = new System.Net.Sockets.Socket(System.Net.Sockets.AddressFamily.Unix, System.Net.Sockets.SocketType.Stream, 0);
        socket.Bind(new System.Net.Sockets.UnixDomainSocketEndPoint($"{_root}/control"));
        File.WriteAllText($"{_root}/orders.sock", "a file");

        Assert.Equal(MountPlace.Nowhere, MountStorage.PlaceOf($"{_root}/control", [Line("/", "xfs")]));
        Assert.Equal(MountPlace.Device, MountStorage.PlaceOf($"{_root}/orders.sock", [Line("/", "xfs")]));
    }

    private static MountInfo Line(string target, string type, string mode = "rw") =>
        MountInfo.Parse($"36 35 98:0 / {target} {mode},relatime master:1 - {type} source rw");
}
