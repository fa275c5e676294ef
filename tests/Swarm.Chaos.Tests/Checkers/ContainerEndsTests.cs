using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class ContainerEndsTests
{
    [Theory]
    [InlineData("kill", "web.1", 2, 137, false, null, "")]
    [InlineData("update", "web.1", 2, 0, true, null, "")]
    [InlineData("update", "web.1", 2, 137, true, Verdict.Held, "killed after the grace period")]
    [InlineData("isolate", "web.1", 2, 0, true, Verdict.Held, "the cluster replaced it after fault 1")]
    [InlineData("kill", "db.1", 2, 1, false, Verdict.Held, "it exited with status 1 after fault 1")]
    [InlineData("kill", "db.1", 0, 1, false, Verdict.Violated, "exit status 1")]
    [InlineData("kill", "db.1", 30, 139, false, Verdict.Unknown, "exit status 139")]
    public void End_is_compared_with_the_faults(
        string kind,
        string hit,
        int second,
        int status,
        bool wasStopped,
        Verdict? verdict,
        string text
    )
    {
        var run = new TaskRun("web.1", "web", "m1", Ms(-5000), Ms(second * 1000)) { End = new TaskEnd(status, wasStopped) };
        var fault = new FaultEvent(1, kind, "", Ms(1000), Ms(1100), Skipped: false, Error: null)
        {
            Recovered = Ms(3000),
            Hits = [new ServiceHit(hit[..^2], 1, 1) { Names = [hit] }],
        };
        var finding = ContainerEnds.Check(
            new StackEvidence([new StackService("web", 1, HasHealthCheck: false)], [], default) { Tasks = [run] },
            [fault]
        );
        Assert.Equal(verdict, finding?.Verdict);
        Assert.Contains(text, finding?.Details[0] ?? "", StringComparison.Ordinal);
    }
}
