using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Tests.Running;

public sealed class FaultsHappenedTests
{
    private static readonly FaultEvent Done = new(1, "kill", "m1 powered off", default, default, Skipped: false, Error: null);

    [Theory]
    [InlineData(false, Verdict.Unknown)]
    [InlineData(true, Verdict.Held)]
    public void Skipped_fault_makes_the_verdict_unknown_unless_it_is_optional(bool isOptional, Verdict verdict) =>
        Assert.Equal(verdict, FaultsHappened.Check([Done, Done with { Skipped = true, IsOptional = isOptional }]).Verdict);

    [Fact]
    public void Run_with_only_skipped_or_failed_faults_is_unknown() =>
        Assert.Equal(
            Verdict.Unknown,
            FaultsHappened.Check([Done with { Skipped = true }, Done with { Error = "the machine is full" }]).Verdict
        );

    [Fact]
    public void Fault_of_a_node_without_a_task_of_the_application_proves_nothing()
    {
        var hit = Done with { Hits = [new ServiceHit("web", 1, 1)] };
        Assert.Equal(Verdict.Unknown, FaultsHappened.Check([Done], hasStack: true).Verdict);
        var finding = FaultsHappened.Check([Done, hit], hasStack: true);
        Assert.Equal((Verdict.Held, "1 of 2 hit the application"), (finding.Verdict, finding.Summary));
        Assert.Equal("1. kill m1 powered off: no task of the application ran there", Assert.Single(finding.Details));
    }

    [Fact]
    public void Run_without_faults_is_unknown() => Assert.Equal(Verdict.Unknown, FaultsHappened.Check([]).Verdict);
}
