using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Tests.Processes;

public sealed class ManagerShareTests
{
    [Fact]
    public void Only_managers_of_a_large_lab_get_a_larger_share()
    {
        Requires.Root();
        var pid = ChildProcess.StartWithoutStreams("/bin/sleep", ["sleep", "60"], [], newSession: true);
        try
        {
            var manager = ProcFs.Find(pid)!.Identity;
            ManagerShare.Raise(manager, nodes: 5);
            Assert.EndsWith("nice 0\n", File.ReadAllText($"/proc/{pid}/autogroup"), StringComparison.Ordinal);
            ManagerShare.Raise(manager, nodes: 50 * Environment.ProcessorCount);
            Assert.EndsWith("nice -15\n", File.ReadAllText($"/proc/{pid}/autogroup"), StringComparison.Ordinal);
        }
        finally
        {
            ChildProcess.Signal(pid, Signal.Kill);
            ChildProcess.Wait(pid);
        }
    }
}
