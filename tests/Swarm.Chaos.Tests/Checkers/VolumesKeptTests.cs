using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class VolumesKeptTests
{
    [Theory]
    [InlineData("w1", "db.1 moved from m1 to w1 at 5.0 s, and left pgdata (/data) behind")]
    [InlineData("m1", "db.1 was replaced on m1 at 5.0 s, and left pgdata (/data) behind")]
    public void Replacement_with_other_data_is_a_violation(string node, string reason)
    {
        var finding = Check(Run(node, "other"), "/data");
        Assert.Equal((Verdict.Violated, reason), (finding.Verdict, Assert.Single(finding.Details)));
    }

    [Fact]
    public void Volume_that_moves_with_its_task_is_kept() => Assert.Equal(Verdict.Held, Check(Run("w1", "first"), "/data").Verdict);

    [Fact]
    public void Disposable_volume_is_only_mentioned()
    {
        var finding = Check(Run("w1", "other"));
        Assert.Equal((Verdict.Held, 1), (finding.Verdict, finding.Details.Count));
    }

    [Fact]
    public void Volume_that_could_not_be_examined_is_unknown() =>
        Assert.Equal(Verdict.Unknown, Check(Run("w1", "") with { Data = [], Problem = "no answer" }, "/data").Verdict);

    private static TaskRun Run(string node, string mark) =>
        new("db.1", "db", node, Ops.Ms(5000), Ops.Ms(9000)) { Data = [new TaskData("/data", "pgdata", mark)] };

    private static Finding Check(TaskRun replacement, params string[] kept) =>
        new VolumesKept().Check(
            new Evidence
            {
                Stack = new([new StackService("db", 1, false) { KeptData = kept }], [], default)
                {
                    Tasks = [Run("m1", "first"), replacement],
                },
            }
        );
}
