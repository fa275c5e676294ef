using System.Diagnostics;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Tests.Processes;

public sealed class ContainerHostTests
{
    [Fact]
    public void Processes_leave_the_topmost_cgroup_of_a_container()
    {
        Requires.Root();
        var name = $"swarm-test-{Guid.NewGuid():N}";
        var top = Path.Combine(MountInfo.Read().First(mount => mount.Type == "cgroup2").Target, name);
        using var process = Process.Start("sleep", "600");
        try
        {
            Directory.CreateDirectory(top);
            File.WriteAllText(top + "/cgroup.procs", $"{process.Id}");
            ContainerHost.DelegateControllers(top);
            Assert.Equal([$"{process.Id}"], File.ReadAllLines(top + "/init/cgroup.procs"));
        }
        finally
        {
            process.Kill();
            process.WaitForExit();
            CgroupTree.Remove(name);
        }
    }
}
