using Swarm.Lab.Network;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Tests.Network;

public sealed class NamespaceDirectoryTests
{
    [Fact]
    public void Labs_that_start_together_mount_the_directory_once()
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        try
        {
            Parallel.For(0, 8, _ => NamespaceDirectory.Prepare(folder["netns"]));
            Assert.Single(MountInfo.Read(), mount => mount.Target == folder["netns"]);
        }
        finally
        {
            MountTable.DetachBelow(folder.Path);
        }
    }
}
