using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Tests.Processes;

public sealed class MountTableTests
{
    [Fact]
    public void Detaching_below_a_directory_without_mounts_keeps_the_directory()
    {
        var folder = Directory.CreateTempSubdirectory("swarm-lab-tests-");
        MountTable.DetachBelow(folder.FullName);
        Assert.True(folder.Exists);
        folder.Delete();
    }

    [Fact]
    public void Mounts_are_detached_through_a_symbolic_link()
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        MountNamespace.MountNew("tmpfs", "tmpfs", folder.Make("disk/lab/node"), "size=64k");
        File.CreateSymbolicLink(folder["labs"], folder["disk"]);
        MountTable.DetachBelow(folder["labs/lab"]);
        Assert.DoesNotContain(MountInfo.Read(), mount => mount.Target == folder["disk/lab/node"]);
    }
}
