using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Tests.Checkers;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Reports;

public sealed class HeadlineTests
{
    private static readonly Finding Loss = Finding.Violated("set", "1 of 2 acknowledged writes are lost");

    private static readonly RunReport Report = ReportTests.Report with
    {
        FaultsFrom = Ms(10_000),
        End = Ms(20_000),
        Findings = [Loss],
        Faults =
        [
            SilentCallsTests.Fault(15, "db", 11_000) with
            {
                Restarted = "web, worker",
            },
            SilentCallsTests.Fault(15, "web", 11_100) with
            {
                IsRestart = true,
            },
        ],
        Cycles =
        [
            new([15], "kill task of db", Ms(0), Verdict.Violated)
            {
                Period = (Ms(11_000), Ms(20_000)),
                Damage = new Damage(Loss, Ms(13_000), Ms(20_000)),
            },
        ],
        Operations = [Add("70000001", 9000), Add("70000002", 11_500) with { Anomaly = "lost" }],
    };

    [Fact]
    public void First_line_has_the_damage_and_the_whole_fault() =>
        Assert.Equal(
            "set: 1 of 2 acknowledged writes are lost, after fault 15: db.1 killed (11.0 to 12.0 s), "
                + "and web, worker killed and started again meanwhile",
            Of(Report).Title
        );

    [Fact]
    public void Lost_value_is_followed_through_the_services()
    {
        var web = Logging("web", (9001, "queued 70000001"), (11_501, "queued 70000002"));
        var worker = Logging("worker", (9005, "stored 70000001"), (11_600, "dropping 70000002: refused"), (11_900, "order 170000002"));
        Assert.Equal(
            [
                "value 70000002 (lost) was sent at 11.500 s by POST web/add, and was acknowledged at 11.510 s:",
                "  11.501 s web.1: queued 70000002",
                "  11.600 s worker.1: dropping 70000002: refused",
                "  worker lacks the line that it has for 70000001: stored 70000001",
            ],
            Of(Report with { Tasks = [web, worker] }).Lines.Take(4)
        );
    }

    [Fact]
    public void Most_frequent_line_is_one_that_the_baseline_lacked_whatever_its_numbers()
    {
        var usual = Enumerable.Range(0, 50).Select(i => (i * 400, $"2027-01-09T11:24:{i:00}Z GET /orders/{i} 200 in {i}ms"));
        var errors = Enumerable.Range(0, 3).Select(i => (13_100 + (i * 400), $"2027-01-09T11:24:{i:00}Z GET /orders/{i} 500 in {i}ms"));
        var web = Logging("web", [.. usual.Concat(errors).Append((15_100, "once")).Order()]);
        Assert.Equal(
            "web.1 logged 3 times until 13.9 s, and never in the baseline: 2027-01-09T11:24:02Z GET /orders/2 500 in 2ms",
            Assert.Single(Of(Report with { Tasks = [web], Operations = [] }).Lines)
        );
    }

    [Fact]
    public void First_new_line_is_quoted_beside_its_consequence()
    {
        var web = Logging("web", (12_000, "the refresher has died"), (13_000, "expired"), (14_000, "expired"));
        Assert.Equal(
            "  its first new line, at 12.0 s: the refresher has died",
            Of(Report with { Tasks = [web], Operations = [] }).Lines[^1]
        );
    }

    [Fact]
    public void Stack_trace_is_quoted_with_both_ends()
    {
        var web = Logging("web", [.. "abcdefghijkl".Select((letter, i) => (12_000 + i, $"frame {letter}"))]);
        var quoted = Of(Report with { Tasks = [web], Operations = [] }).Lines.Skip(1).Select(line => line[^1]);
        Assert.Equal("abcd.ijkl", string.Concat(quoted));
    }

    [Fact]
    public void Password_in_a_quoted_address_is_masked()
    {
        var web = Logging("web", (12_000, "cannot reach postgres://shop:hunter2@db/shop"));
        Assert.DoesNotContain("hunter2", Assert.Single(Of(Report with { Tasks = [web], Operations = [] }).Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_are_named_in_the_order_in_which_they_changed()
    {
        var calls = SilentCallsTests.History(
            ("web", "api", "xxxxxxxxxxxxx"),
            ("api", "db", "xxxxxxxxxxx....xxxxx"),
            ("web", "cache", "xxxxxxxxxxxxxxxxxxxx")
        );
        Assert.Equal(
            [
                "first changed call: api did not reach db from 11.0 s to 16.0 s, and does again",
                "then: web has not called api since 13.0 s (2 messages a second in the baseline)",
            ],
            Of(Report with { Operations = [] }, calls).Lines
        );
    }

    [Fact]
    public void Fault_without_an_effect_is_not_named_as_the_cause() =>
        Assert.EndsWith(
            "are lost, although no fault has had an effect",
            Of(Report with { Faults = [Report.Faults[0] with { Unfelt = "it matched no packet" }] }).Title,
            StringComparison.Ordinal
        );

    private static Headline Of(RunReport report, CallHistory? calls = null)
    {
        var usual = report.Tasks.SelectMany(run => run.Log).Where(line => line.At < report.FaultsFrom);
        return Headline.Of(
            report,
            new(calls ?? CallHistory.Empty, [.. usual], new Dictionary<string, string> { ["set"] = "POST web/add" })
        )!;
    }

    private static Operation Add(string value, int at) => Cas(null, value, at, at + 10) with { Kind = OperationKind.Add, Workload = "set" };

    private static TaskRun Logging(string service, params (int At, string Text)[] lines) =>
        new($"{service}.1", service, "m1", Ms(0), Ms(20_000)) { Log = [.. lines.Select(line => new LogLine(Ms(line.At), line.Text))] };
}
