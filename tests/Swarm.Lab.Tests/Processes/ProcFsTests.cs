using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Tests.Processes;

public sealed class ProcFsTests
{
    [Fact]
    public void Command_name_with_parentheses_and_spaces_does_not_shift_the_fields()
    {
        var entry = ProcFs.ParseStat("77 (a) S 1 (b) T 12 77 77 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 998877 1 2 3 4 5");
        Assert.Equal(new ProcessEntry(new ProcessIdentity(77, 998877), 12, 'T'), entry);
    }

    [Theory]
    [InlineData("Z", 2, true)]
    [InlineData("Z", 1, false)]
    [InlineData("S", 2, false)]
    public void Process_that_replaces_its_program_is_told_from_a_zombie(string state, int threads, bool outlives) =>
        Assert.Equal(outlives, ProcFs.ParseStat($"77 (a) {state} 12 77 77 0 -1 0 1 2 3 4 5 6 7 8 20 0 {threads} 0 99").OutlivesFirstThread);

    [Fact]
    public void Own_process_is_found_alive()
    {
        var own = ProcFs.Find(Environment.ProcessId);
        Assert.False(own!.Dead);
        Assert.Equal(own.Identity, ProcFs.Find(own.Identity)!.Identity);
        Assert.Contains(ProcFs.All(), p => p.Identity == own.Identity);
    }

    [Fact]
    public void Process_with_a_reused_PID_is_not_the_recorded_one()
    {
        var own = ProcFs.Find(Environment.ProcessId)!.Identity;
        Assert.Null(ProcFs.Find(own with { StartTime = own.StartTime + 1 }));
        Assert.Null(PidFd.Open(own with { StartTime = own.StartTime + 1 }));
    }

    [Fact]
    public void Killed_process_is_no_longer_found()
    {
        // Not a Process: the runtime aborts if the handle reaps that child just before it does.
        var sleep = Linux.ChildProcess.StartWithoutStreams("/bin/sleep", ["sleep", "1000"], [], newSession: false);
        var identity = ProcFs.Find(sleep)!.Identity;
        using (var handle = PidFd.Open(identity)!)
        {
            handle.Signal(Signal.Kill);
            Assert.True(handle.WaitExit(TimeSpan.FromSeconds(30)));
        }

        Assert.Null(ProcFs.Find(identity));
        Assert.Null(PidFd.Open(identity));
    }

    [Theory]
    [InlineData("/swarm-demo/m1", true)]
    [InlineData("/swarm-demo/m1/abc", true)]
    [InlineData("/swarm-demo/m10", false)]
    [InlineData("/swarm-demo", false)]
    public void Directory_does_not_contain_paths_that_only_share_its_prefix(string path, bool inside) =>
        Assert.Equal(inside, NodeProcesses.IsInside(path, "/swarm-demo/m1"));
}
