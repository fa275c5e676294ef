using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Reports;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Reports;

public sealed class ApplicationReportTests
{
    private static readonly RunReport Report = ReportTests.Report with
    {
        Tasks =
        [
            new("db.1", "db", "m1", Ms(0), Ms(1000)),
            new("db.1", "db", "w1", Ms(2500), Ms(5000)) { Log = [new LogLine(Ms(2600), "<script>redo starts")] },
        ],
        Operations = [Cas(null, "70000001", 1100, 1200) with { Workload = "set in db", Anomaly = "lost" }],
    };

    [Fact]
    public void Page_begins_with_a_timeline_of_tasks_and_lost_writes()
    {
        var page = HtmlReport.Write(Report);
        Assert.Matches("(?s)<svg.*db.1 on w1, 2.5 to 5.0 s.*redo starts.*<title>lost: .*</svg>.*<h2>Verdicts", page);
        Assert.DoesNotContain("<script>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("leader", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Cycle_that_a_later_fault_has_repaired_decides_the_verdict_and_leads_each_report()
    {
        var report = (
            Report with
            {
                Findings = [Finding.Held("set", "nothing is lost"), Finding.Unknown("tcp db", "no recovery followed")],
                Cycles =
                [
                    new([1], "slow db", Ms(0), Verdict.Unknown) { Damage = new(Finding.Unknown("tcp db", "late"), Ms(0), Ms(0)) },
                    new([2], "kill index", Ms(0), Verdict.Violated)
                    {
                        Damage = new(Finding.Violated("set", "a value is missing", "list 7 lacks it"), Ms(0), Ms(0)),
                        Outage = Ms(10_000),
                        Command = "only 2",
                    },
                    new([3], "update web", Ms(0), Verdict.Held),
                ],
            }
        ).WithWorstCycles();
        report = report with { Headline = Headline.Of(report, new(CallHistory.Empty, [], new Dictionary<string, string>())) };
        using StringWriter text = new(),
            markdown = new();

        TextReport.Write(report, text);
        MarkdownReport.Write(report, markdown);

        Assert.Equal(Verdict.Violated, report.Verdict);
        Assert.Contains("<failure message=\"after fault 2: a value is missing\"", JUnitReport.Write(report), StringComparison.Ordinal);
        Assert.All([$"{text}", $"{markdown}", HtmlReport.Write(report)], shown =>
            Assert.Matches("(?s)^((?!tcp db).)*a value is missing.*list 7 lacks it.*repeat with: only 2.*tcp db", shown)
        );
    }

    [Fact]
    public void Logs_stand_between_the_faults_and_the_anomalies()
    {
        Assert.Equal(["db.1", "fault 1", "anomaly", "fault 1", "db.1", "db.1@w1"], Chronicle.Of(Report).Select(line => line.Source));
        Assert.Equal(["db.1 from m1 to w1 at 2.5 s"], Chronicle.Moves(Report));
    }

    [Fact]
    public void Talkative_task_does_not_push_out_the_lines_of_another()
    {
        var noise = Enumerable.Range(0, 1000).Select(i => new ChronicleLine(Ms(i), "web", "GET /", IsLog: true));
        var shown = Chronicle.Shortened(
            [new(Ms(0), "fault 1", "kill"), .. noise, new(Ms(9000), "db", "promoted", IsLog: true)],
            maxLogs: 4
        );
        Assert.Equal(["kill", "GET /", "GET /", "promoted"], shown.Select(line => line.Text));
    }
}
