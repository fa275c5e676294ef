using System.Diagnostics;
using System.Text.Json;
using System.Xml.Linq;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Tests.Checkers;

namespace Swarm.Chaos.Tests.Reports;

public sealed class ReportTests
{
    internal static readonly RunReport Report = new()
    {
        Scenario = "storm",
        Story = "Nodes <die> & return.",
        Seed = 7,
        Command = "swarm chaos run chaos/scenarios/storm.yaml --seed 7",
        StartedAt = DateTimeOffset.UnixEpoch,
        FaultsFrom = TimeSpan.FromSeconds(1),
        FaultsTo = TimeSpan.FromSeconds(3),
        WholeAt = TimeSpan.FromSeconds(4),
        End = TimeSpan.FromSeconds(5),
        Findings = [Finding.Held("a", "fine"), Finding.Violated("b", "a <b> is gone", "set-1 & set-2")],
        Faults =
        [
            new FaultEvent(1, "kill", "m1 \"off\"", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), false, null),
            new FaultEvent(2, "pause", "no node to pause", TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(1.5), true, null),
        ],
        Leaders = [Ops.Claim(1, "a"), Ops.Claim(2, "b")],
        Writes = new CallFigures(2, 1, 1, TimeSpan.FromMilliseconds(3), TimeSpan.FromMilliseconds(40), TimeSpan.FromMilliseconds(50)),
        Reads = new CallFigures(0, 0, 0, default, default, default),
        LongestWriteGap = TimeSpan.FromSeconds(1.25),
        Operations = [Ops.Create("x", 10, 20), Ops.Create("y", 30, 900, Outcome.Unknown), Ops.Read("v<", 5, 6)],
    };

    [Fact]
    public void Verdict_is_that_of_the_worst_finding()
    {
        Assert.Equal(Verdict.Violated, Report.Verdict);
        Assert.Equal(Verdict.Unknown, (Report with { Findings = [Finding.Unknown("c", "?"), Finding.Held("a", "fine")] }).Verdict);
        Assert.Equal(Verdict.Held, (Report with { Findings = [Finding.Held("a", "fine")] }).Verdict);
    }

    [Fact]
    public void Html_report_is_well_formed_and_self_contained()
    {
        var html = HtmlReport.Write(Report);
        var page = XDocument.Parse(
            html.Replace("<!doctype html>", "", StringComparison.Ordinal).Replace("<meta charset=\"utf-8\">", "", StringComparison.Ordinal)
        );
        Assert.Equal(3, page.Descendants("circle").Count());
        Assert.Contains("Nodes <die> & return.", page.Root!.Value, StringComparison.Ordinal);
        Assert.DoesNotContain("src=", html, StringComparison.Ordinal);
        Assert.DoesNotContain("http", html, StringComparison.Ordinal);
    }

    [Fact]
    public void Text_report_contains_violations_and_the_command_that_repeats_the_run()
    {
        var text = new StringWriter();
        TextReport.Write(Report, text);
        Assert.Contains("VIOLATED  b: a <b> is gone", text.ToString(), StringComparison.Ordinal);
        Assert.Contains(Report.Command, text.ToString(), StringComparison.Ordinal);
        Assert.EndsWith($"storm, seed 7: VIOLATED{Environment.NewLine}", text.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_format_says_what_was_not_tested()
    {
        var report = Report with { Untested = ["grafana (no probe)", "nginx (no fault hit it)"] };
        const string gaps = "not tested: grafana (no probe), nginx (no fault hit it)";
        var (text, markdown) = (new StringWriter(), new StringWriter());
        TextReport.Write(report, text);
        MarkdownReport.Write(report, markdown);
        Assert.EndsWith($"storm, seed 7: VIOLATED; {gaps}{Environment.NewLine}", text.ToString(), StringComparison.Ordinal);
        Assert.Contains($"**{gaps}**", markdown.ToString(), StringComparison.Ordinal);
        Assert.Contains(gaps, HtmlReport.Write(report), StringComparison.Ordinal);
        Assert.Contains("grafana (no probe)", ReportFiles.Json(report), StringComparison.Ordinal);
    }

    [Fact]
    public void Markdown_report_starts_with_what_is_wrong_and_escapes_its_cells()
    {
        var text = new StringWriter();
        MarkdownReport.Write(Report with { Findings = [.. Report.Findings, Finding.Unknown("c|d", "?")] }, text);
        var rows = text.ToString().Split('\n').Where(line => line.StartsWith("| ", StringComparison.Ordinal)).ToList();
        Assert.Equal("| VIOLATED | b | a &lt;b&gt; is gone<br>set-1 &amp; set-2 |", rows[1]);
        Assert.Equal("| UNKNOWN | c\\|d | ? |", rows[2]);
        Assert.Contains($"Repeat with `{Report.Command}`.", text.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("![t](http://a.test/x)", @"\!\[t\](`http://a.test/x)`")]
    [InlineData("[x](y) __init__ *a* ~b~ `c` $d$", @"\[x\](y) \_\_init\_\_ \*a\* \~b\~ \`c\` \$d\$")]
    [InlineData("ask @someone about #12 at www.a.test", "ask `@someone` about `#12` at `www.a.test`")]
    [InlineData("@a@b#1 a\\|b", @"`@a@b#1` a\\\|b")]
    [InlineData("    # a\n- b\r\n1. c\n/close", @"\# a<br>\- b<br>1\. c<br>\/close")]
    [InlineData("\e[32mok\e[0m 😀 1.5 s", @"\[32mok \[0m 😀 1.5 s")]
    public void Story_stays_text_in_Markdown(string story, string expected)
    {
        var text = new StringWriter();
        MarkdownReport.Write(Report with { Story = story }, text);
        Assert.Equal(expected, text.ToString().Split('\n')[2]);
    }

    [Fact]
    public void Backticks_do_not_end_the_command_in_Markdown()
    {
        var text = new StringWriter();
        MarkdownReport.Write(Report with { Command = "a '`b``'" }, text);
        Assert.Contains("Repeat with ``` a '`b``' ```.", text.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("my tests/a.yaml")]
    [InlineData("it's $(echo a) `b` *;~")]
    [InlineData("a\n\eé7'")]
    public async Task Command_that_repeats_a_run_passes_its_path_as_one_word(string path)
    {
        var script = "swarm() { printf %s \"$3\"; }; " + RepeatCommand.Of(path, seed: 7, []);
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardOutput = true })!;
        Assert.Equal(path, await bash.StandardOutput.ReadToEndAsync());
    }

    [Fact]
    public void JUnit_report_keeps_emoji_and_replaces_what_XML_forbids()
    {
        const string text = "\e[32m😀\0\uFFFF\ud83d";
        var report = Report with { Scenario = text, Findings = [Finding.Unknown(text, text, text)] };
        var test = XDocument.Parse(JUnitReport.Write(report)).Root!.Element("testcase")!;
        var texts = test.DescendantsAndSelf().Attributes().Select(attribute => attribute.Value).Append(test.Value.Split('\n')[0]);
        Assert.Equal(Enumerable.Repeat(" [32m😀 \uFFFD", 4), texts);
    }

    [Fact]
    public void JUnit_report_has_a_test_for_each_property()
    {
        var findings = Report.Findings.Append(Finding.Unknown("c", "?", "colour \u001b[31m")).ToList();
        var suite = XDocument.Parse(JUnitReport.Write(Report with { Findings = findings })).Root!;
        Assert.Equal(
            ("3", "1", "1"),
            (suite.Attribute("tests")!.Value, suite.Attribute("failures")!.Value, suite.Attribute("errors")!.Value)
        );
        Assert.Equal(["a", "b", "c"], suite.Elements("testcase").Select(test => test.Attribute("name")!.Value));
        Assert.Equal("a <b> is gone", suite.Descendants("failure").Single().Attribute("message")!.Value);
        Assert.Contains(Report.Command, suite.Descendants("error").Single().Value, StringComparison.Ordinal);
    }

    [Fact]
    public void Page_shows_outages_and_the_time_without_a_leader()
    {
        ProbeSample[] samples =
        [
            new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.1), null),
            new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2.1), "refused"),
            new(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(3.1), null),
        ];
        var outages = Outage.Find(samples, TimeSpan.FromSeconds(5));
        var page = HtmlReport.Write(
            Report with
            {
                Leaders = [Ops.Claim(1, "a") with { Until = TimeSpan.FromSeconds(2) }],
                Probes = [new ProbeFigures("tcp db:1", 3, 1, TimeSpan.FromSeconds(0.1), outages) { Samples = samples }],
            }
        );
        Assert.Contains("1.10 s: refused", page, StringComparison.Ordinal);
        Assert.Contains("tcp db:1: 3 requests, 1 failed", page, StringComparison.Ordinal);
        Assert.Contains("<title>no leader</title>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("Client calls", HtmlReport.Write(Report with { Operations = [] }), StringComparison.Ordinal);
    }

    [Fact]
    public void Report_folder_contains_the_report_and_the_history()
    {
        var folder = Directory.CreateTempSubdirectory("chaos-report-");
        try
        {
            ReportFiles.Write(folder.FullName, Report);
            using var json = JsonDocument.Parse(File.ReadAllText(Path.Combine(folder.FullName, "report.json")));
            Assert.Equal("Violated", json.RootElement.GetProperty("verdict").GetString());
            Assert.Equal(7, json.RootElement.GetProperty("seed").GetInt64());
            var history = File.ReadAllLines(Path.Combine(folder.FullName, "history.jsonl"));
            Assert.Equal(["x", "y", "x"], history.Select(l => JsonDocument.Parse(l).RootElement.GetProperty("key").GetString()));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void Latencies_only_include_acknowledged_calls()
    {
        var figures = CallFigures.Of([
            .. Enumerable.Range(1, 100).Select(i => Ops.Create($"{i}", 0, i)),
            Ops.Create("lost", 0, 3000, Outcome.Unknown),
            Ops.Create("no", 0, 5000, Outcome.Failed),
        ]);
        Assert.Equal(new CallFigures(100, 1, 1, Ops.Ms(50), Ops.Ms(99), Ops.Ms(100)), figures);
    }

    [Fact]
    public void Longest_gap_is_measured_between_acknowledged_writes_and_up_to_the_end()
    {
        Operation[] operations =
        [
            Ops.Create("a", 0, 10),
            Ops.Read("r", 20, 30),
            Ops.Create("b", 20, 50, Outcome.Failed),
            Ops.Create("c", 60, 110),
        ];
        Assert.Equal(Ops.Ms(100), CallFigures.LongestGap(operations, Ops.Ms(150)));
        Assert.Equal(Ops.Ms(290), CallFigures.LongestGap(operations, Ops.Ms(400)));
    }
}
