using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Running;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Tests.Checkers;
using Swarm.Chaos.Tests.Reports;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Running;

public sealed class RepeatCheckTests
{
    [Theory]
    [InlineData(4, "--only 4", "--only 4", 4)]
    [InlineData(2, "--only 4; --only 2 --watch 24s", "--only 2 --watch 24s", 2)]
    [InlineData(0, "--only 4; --only 2 --watch 24s; --only 1 --watch 39s", "all", 4)]
    public async Task Repeat_line_is_one_that_has_broken_the_application(int culprit, string tries, string line, int blamed)
    {
        var report = Broken("all", 1, 2, 3, 4);
        report = report with
        {
            Faults = [.. report.Faults.Select(fault => fault with { Unfelt = fault.Number == 3 ? "no packet" : null })],
        };
        var tried = new List<string>();

        var narrowed = await new RepeatCheck(report, RunAsync, _ => { }).NarrowAsync();

        Assert.Equal((tries, line), (string.Join("; ", tried), narrowed.Headline!.Repeat));
        Assert.Equal([blamed], Assert.Single(narrowed.Cycles, cycle => cycle.Verdict == Verdict.Violated).Faults);

        Task<RunReport> RunAsync(FaultChoice choice)
        {
            tried.Add(string.Join(' ', choice.Flags));
            var alone = Broken(tried[^1], choice.Only[0]);
            return Task.FromResult(choice.Only[0] == culprit ? alone : alone with { Findings = [Finding.Held("page", "")] });
        }
    }

    [Fact]
    public async Task Another_violation_does_not_confirm_the_first()
    {
        var other = Broken("--only 2", 2) with { Findings = [Finding.Violated("set", "a write is lost")] };
        var narrowed = await new RepeatCheck(Broken("all", 1, 2), _ => Task.FromResult(other), _ => { }).NarrowAsync();
        Assert.Equal("all", narrowed.Headline!.Repeat);
    }

    [Fact]
    public void Run_that_breaks_in_its_first_fault_is_its_own_check() =>
        Assert.Equal((false, true), (RepeatCheck.IsNeeded(Broken("", 3)), RepeatCheck.IsNeeded(Broken("", 2, 3))));

    /// <summary>Each cycle takes ten seconds, and the damage shows six seconds after the start of the last.</summary>
    private static RunReport Broken(string command, params int[] numbers)
    {
        var cause = Finding.Violated("page", "it fails");
        var cycles = numbers
            .Select(number => new CycleResult([number], "kill", Ms(0), Verdict.Held)
            {
                Period = (Ms(number * 10_000), Ms((number + 1) * 10_000)),
            })
            .ToList();
        var last = cycles[^1];
        cycles[^1] = last with
        {
            Verdict = Verdict.Violated,
            Command = command,
            Damage = new Damage(cause, last.Period.From + Ms(6000), last.Period.To),
        };
        return ReportTests.Report with
        {
            Command = command,
            Findings = [cause],
            Faults = [.. numbers.Select(number => SilentCallsTests.Fault(number, "web", (number * 10_000) + 1))],
            Cycles = cycles,
            Headline = new Headline(Verdict.Violated, "it fails", [], command),
        };
    }
}
