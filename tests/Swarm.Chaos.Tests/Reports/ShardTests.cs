using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Tests.Reports;

public sealed class ShardTests
{
    private static readonly Gap NoProbe = new("db", "no probe"),
        Unhit = new("db", "no fault hit it");

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(100)]
    public void Each_fault_is_in_one_shard_and_the_restarts_of_callers_stay_with_the_updates(int count)
    {
        using var folder = StackFolder.OfExample("shop");
        var scenario = folder.Read(folder.Suggest());
        var shards = Enumerable
            .Range(1, count)
            .Select(number => FaultPlan.Draw(scenario with { Choice = new FaultChoice { Shard = new Shard(number, count) } }, 1))
            .ToList();
        Assert.Equal(FaultPlan.Draw(scenario, 1), shards.SelectMany(shard => shard).OrderBy(fault => fault.Number));
        Assert.Single(shards, shard => shard.Any(fault => fault.Spec is { Kind: "update" } or { RestartsCallers: not null }));
        Assert.All(shards.Take(3), Assert.NotEmpty);
    }

    [Fact]
    public void Reports_that_were_written_and_read_give_the_worst_verdict_and_the_gaps_that_no_shard_has_closed()
    {
        using var folder = new StackFolder("");
        var headline = new Headline(Verdict.Violated, "web.1 exited", ["a clue"], "only 4") { Fault = 4 };
        ReportFiles.Write(folder.PathOf("a/deep"), Shard(1, Verdict.Held, NoProbe, Unhit));
        ReportFiles.Write(folder.PathOf("b"), Shard(2, Verdict.Violated, NoProbe) with { Headline = headline });
        ReportFiles.Write(folder.PathOf("whole"), ReportTests.Report);

        var merged = ShardMerge.Of(ReportFiles.ReadShards(folder.PathOf("")));
        ReportFiles.Write(folder.PathOf("merged"), merged);
        using var text = new StringWriter();
        TextReport.Write(merged, text);

        Assert.Matches("^\n  VIOLATED  web.1 exited\n +a clue\n +repeat with: only 4\n", $"{text}");
        Assert.EndsWith("seed 7: VIOLATED; not tested: db (no probe), gap 1, gap 2\n", $"{text}", StringComparison.Ordinal);
        Assert.Equal("whole", merged.Command);
    }

    [Fact]
    public void Shard_without_a_report_makes_the_verdict_unknown()
    {
        var merged = ShardMerge.Of([Shard(2, Verdict.Held), Shard(2, Verdict.Held)]);
        Assert.Equal((Verdict.Unknown, "there is no report of shard 1 of 2"), (merged.Verdict, merged.Findings[^1].Summary));
    }

    [Theory]
    [InlineData(true, Verdict.Held)]
    [InlineData(false, Verdict.Unknown)]
    public void One_shard_must_have_hit_the_application(bool hasHit, Verdict verdict)
    {
        var (first, second) = (Shard(1, Verdict.Held), Shard(2, Verdict.Held));
        RunReport[] reports =
        [
            first with
            {
                Part = first.Part! with { HasHit = false },
            },
            second with
            {
                Part = second.Part! with { HasHit = hasHit },
            },
        ];
        Assert.Equal(verdict, ShardMerge.Of(reports).Verdict);
    }

    [Fact]
    public void Reports_of_different_runs_are_refused()
    {
        var second = Shard(2, Verdict.Held);
        Assert.All([second.Part! with { Plan = "other" }, second.Part! with { Shard = new Shard(2, 3) }], part =>
            Assert.Throws<RunException>(() => ShardMerge.Of([Shard(1, Verdict.Held), second with { Part = part }]))
        );
        Assert.Throws<RunException>(() => ShardMerge.Of([second, second with { StartedAt = second.StartedAt.AddDays(1) }]));
    }

    [Fact]
    public void Report_of_an_earlier_image_is_refused()
    {
        using var folder = new StackFolder("");
        foreach (var (number, web) in new[] { (1, "today"), (2, "yesterday") })
        {
            var report = Shard(number, Verdict.Held);
            var images = new Dictionary<string, string> { ["db"] = "same", ["web"] = web };
            ReportFiles.Write(folder.PathOf($"{number}"), report with { Part = report.Part! with { Images = images } });
        }

        var refusal = Assert.Throws<RunException>(() => ShardMerge.Of(ReportFiles.ReadShards(folder.PathOf(""))));
        Assert.Contains("the same image web", refusal.Message, StringComparison.Ordinal);
    }

    private static RunReport Shard(int number, Verdict verdict, params Gap[] gaps)
    {
        var part = new ShardPart(new Shard(number, 2), "whole")
        {
            Plan = "plan",
            HasHit = true,
            Gaps = gaps,
        };
        return ReportTests.Report with
        {
            Findings = [new Finding("http web", verdict, "figures", [])],
            Cycles = [new([number], "kill web", TimeSpan.Zero, verdict)],
            Untested = [part.Others, .. Gap.Describe(gaps), $"gap {number}"],
            Part = part,
        };
    }
}
