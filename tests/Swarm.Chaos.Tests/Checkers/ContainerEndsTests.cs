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
    [InlineData("kill", "db.1", 2, 1, false, Verdict.Violated, "it exited with status 1 after fault 1")]
    [InlineData("kill", "db.1", 2, 0, false, Verdict.Violated, "it exited with status 0 after fault 1")]
    [InlineData("memory", "web.1", 30, 1, false, Verdict.Held, "it exited with status 1 after fault 1")]
    [InlineData("cut", "web.1", 2, 1, false, Verdict.Violated, "it exited with status 1 after fault 1")]
    [InlineData("dns", "web.1", 2, 1, false, Verdict.Violated, "it exited with status 1 after fault 1")]
    [InlineData("kill", "db.1", 0, 1, false, Verdict.Violated, "status 1 without a fault")]
    [InlineData("kill", "db.1", 30, 139, false, Verdict.Violated, "status 139")]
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
        var finding = Check(new TaskEnd(status, wasStopped), second, [Fault(1, kind, hit)]);
        Assert.Equal(verdict, finding?.Verdict);
        Assert.Contains(text, finding?.Details[0] ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Fault_of_an_earlier_cycle_excuses_no_exit() =>
        Assert.Equal(Verdict.Violated, Check(new TaskEnd(1, false), 12, [Fault(1, "memory", "web.1"), Fault(2, "kill", "db.1")])!.Verdict);

    [Theory]
    [InlineData("kill", 1050, 2, false)]
    [InlineData("kill", 2000, 24, true)]
    [InlineData("update", 1050, 24, true)]
    public void Replacement_may_exit_only_until_the_recovery_from_a_kill(string kind, int start, int second, bool isViolated) =>
        Assert.Equal(
            isViolated,
            Check(new TaskEnd(1, false), second, [Fault(1, kind, "web.1")], start: start)?.Verdict == Verdict.Violated
        );

    [Theory]
    [InlineData(5, Verdict.Held)]
    [InlineData(24, Verdict.Violated)]
    public void Replacement_that_has_worked_may_not_exit_although_the_recovery_is_still_open(int second, Verdict verdict) =>
        Assert.Equal(
            verdict,
            Check(new TaskEnd(1, false), second, [Fault(1, "kill", "web.1") with { Recovered = null }], start: 2000)!.Verdict
        );

    [Theory]
    [InlineData("pause", new string[0], Verdict.Held)]
    [InlineData("cut", new[] { "db" }, Verdict.Violated)]
    public void Health_check_may_fail_in_a_fault_of_its_own_container(string kind, string[] peers, Verdict verdict) =>
        Assert.Equal(verdict, Check(new TaskEnd(1, false, true), 2, [Fault(1, kind, "web.1") with { Peers = peers }])!.Verdict);

    [Theory]
    [InlineData(2, Verdict.Held)]
    [InlineData(0, Verdict.Violated)]
    public void Service_that_may_exit_does_so_only_after_a_fault(int second, Verdict verdict) =>
        Assert.Equal(verdict, Check(new TaskEnd(1, false), second, [Fault(1, "kill", "db.1")], mayExit: ["web"])!.Verdict);

    [Theory]
    [InlineData(true, false, Verdict.Violated)]
    [InlineData(true, true, Verdict.Unknown)]
    [InlineData(false, true, Verdict.Violated)]
    public void Busy_machine_explains_a_failed_health_check_but_no_exit(bool wasUnhealthy, bool isBusy, Verdict verdict)
    {
        var stalls = new Stalls(isBusy ? [(Ms(1000), Ms(2000))] : []);
        Assert.Equal(verdict, Check(new TaskEnd(1, false, wasUnhealthy), 2, [Fault(1, "kill", "db.1")], stalls: stalls)!.Verdict);
    }

    /// <summary>The faults begin at 1 s, 11 s and so on, and the recovery follows after two seconds.</summary>
    private static FaultEvent Fault(int number, string kind, string hit)
    {
        var start = Ms((number * 10_000) - 9000);
        return new FaultEvent(number, kind, "", start, start + Ms(100), Skipped: false, Error: null)
        {
            Recovered = start + Ms(2000),
            Hits = [new ServiceHit(hit[..^2], 1, 1) { Names = [hit] }],
        };
    }

    private static Finding? Check(
        TaskEnd end,
        int second,
        FaultEvent[] faults,
        string[]? mayExit = null,
        Stalls? stalls = null,
        int start = -5000
    )
    {
        var stack = new StackEvidence([new StackService("web", 1, HasHealthCheck: false)], [], default)
        {
            Tasks = [new TaskRun("web.1", "web", "m1", Ms(start), Ms(second * 1000)) { End = end }],
            Stalls = stalls ?? new([]),
        };
        return ContainerEnds.Check(stack, faults, mayExit ?? []);
    }
}
