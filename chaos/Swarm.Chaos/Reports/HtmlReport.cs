using System.Globalization;
using System.Net;
using System.Text;
using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the report as a self-contained HTML page with the verdicts, the timeline and the evidence.</summary>
public static class HtmlReport
{
    /// <summary>More verdicts would push the timeline off the first screen.</summary>
    private const int Headlines = 3;

    private const int HeadlineDetails = 2;
    private const int MaxLogLines = 600;

    private const string Style = """
        body { font: 14px/1.5 system-ui, sans-serif; margin: 2rem auto; max-width: 1180px; padding: 0 1rem; color: #1d2330; background: #fff; }
        h1 { font-size: 1.5rem; margin: 0; } h2 { font-size: 1.1rem; margin: 2rem 0 .5rem; } p { margin: .3rem 0; }
        table { border-collapse: collapse; width: 100%; } td, th { text-align: left; padding: .25rem .6rem; border-bottom: 1px solid #e3e6ec; vertical-align: top; }
        code, pre { font: 12px/1.5 ui-monospace, monospace; background: #f3f5f8; padding: .1rem .3rem; border-radius: 3px; }
        pre { padding: .6rem; overflow-x: auto; white-space: pre-wrap; } .Held { color: #1a7f4b; } .Violated { color: #c0262d; } .Unknown { color: #9a6700; }
        .word { font-weight: 600; } .wide { overflow-x: auto; } svg { width: 100%; min-width: 760px; height: auto; } svg text { font: 11px system-ui, sans-serif; fill: #1d2330; } svg text[font-weight] { font-weight: 600; }
        .muted { color: #667; } .log { white-space: pre; max-height: 80vh; } .log b { background: #fde3da; }
        @media (max-width: 600px) { body { margin: 1rem auto; } table, tbody { display: block; } tr { display: block; border-bottom: 1px solid #e3e6ec; padding: .4rem 0; }
          td, th { display: inline-block; border: 0; padding: 0 .6rem 0 0; max-width: 100%; } td:last-child { display: block; } pre { overflow-wrap: anywhere; } }
        """;

    public static string Write(RunReport report)
    {
        var page = new StringBuilder();
        page.Append(
                "<!doctype html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\">"
                    + "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"/><title>"
            )
            .Append(Text($"{report.Scenario}, seed {report.Seed}"))
            .Append("</title>\n<style>\n")
            .Append(Style)
            .Append("\n</style></head>\n<body>\n");
        var verdict = $"<span class=\"{report.Verdict}\">{TextReport.Word(report.Verdict)}</span>";
        var startedAt = Text(report.StartedAt.ToString("u", CultureInfo.InvariantCulture));
        page.Append($"<h1>{Text(report.Scenario)}, seed {report.Seed}: {verdict}</h1>\n");
        Lead(page, report);
        if (report.Gaps is { } gaps)
        {
            page.Append($"<p class=\"word\">{Text(gaps)}</p>\n");
        }

        page.Append($"<p>{Text(report.Story)}</p>\n");
        page.Append($"<p class=\"muted\">{startedAt} · repeat with <code>{Text(report.Command)}</code></p>\n");
        page.Append("<h2>Timeline</h2>\n");
        TimelineDrawing.Write(page, report);
        Findings(page, report);
        if (report.Cycles.Count > 0)
        {
            Cycles(page, report);
        }

        if (report.Calls.Count > 0)
        {
            Calls(page, report);
        }

        if (report.Operations.Count > 0)
        {
            Figures(page, report);
        }

        Faults(page, report);
        if (report.Tasks.Count > 0)
        {
            Logs(page, report);
        }

        return page.Append("</body>\n</html>\n").ToString();
    }

    internal static string Text(string text) => WebUtility.HtmlEncode(ReportText.Printable(text));

    private static void Lead(StringBuilder page, RunReport report)
    {
        if (report.Headline is { } first)
        {
            page.Append($"<p class=\"word {first.Verdict}\">{Text(first.Title)}</p>\n");
            page.Append("<pre>").AppendJoin('\n', first.Body.Select(Text)).Append("</pre>\n");
            return;
        }

        foreach (var finding in report.Findings.Where(f => f.Verdict != Verdict.Held).OrderByDescending(f => f.Verdict).Take(Headlines))
        {
            page.Append($"<p class=\"word {finding.Verdict}\">{Text(finding.Property)}: {Text(finding.Summary)}</p>\n");
            var details = finding.QuotesOutput ? finding.Details.TakeLast(HeadlineDetails + 1) : finding.Details.Take(HeadlineDetails);
            page.AppendJoin("", details.Select(detail => $"<p>{Text(detail)}</p>\n"));
        }
    }

    private static void Findings(StringBuilder page, RunReport report)
    {
        page.Append("<h2>Verdicts</h2>\n<table>\n");
        foreach (var finding in report.Findings.OrderByDescending(f => f.Verdict))
        {
            page.Append($"<tr><td class=\"word {finding.Verdict}\">{TextReport.Word(finding.Verdict)}</td>");
            page.Append($"<td>{Text(finding.Property)}</td><td>{Text(finding.Summary)}");
            if (finding.Details.Count > 0)
            {
                page.Append("<pre>").AppendJoin('\n', finding.Details.Select(Text)).Append("</pre>");
            }

            page.Append("</td></tr>\n");
        }

        page.Append("</table>\n");
    }

    private static void Cycles(StringBuilder page, RunReport report)
    {
        page.Append("<h2>After each fault</h2>\n<table>\n");
        foreach (var cycle in report.Cycles)
        {
            page.Append($"<tr><td class=\"word {cycle.Verdict}\">{TextReport.Word(cycle.Verdict)}</td>")
                .Append($"<td>{cycle.Numbers}. {Text(cycle.Name)}</td><td>{Text(cycle.Outcome)}")
                .Append(cycle.Command is { } command ? $"<pre>{Text(command)}</pre>" : "")
                .Append("</td></tr>\n");
        }

        page.Append("</table>\n");
    }

    private static void Calls(StringBuilder page, RunReport report)
    {
        page.Append("<h2>Calls between services</h2>\n");
        CallDrawing.Write(page, report.Calls);
        page.Append("<table>\n");
        foreach (var call in report.Calls)
        {
            page.Append($"<tr><td>{Text(call.From)} calls {Text(call.To)}{(call.IsHttp ? " by HTTP" : "")}</td>")
                .Append($"<td class=\"{(call.Untested is null ? Verdict.Held : Verdict.Unknown)}\">{Text(call.State)}</td></tr>\n");
        }

        page.Append("</table>\n");
    }

    private static void Figures(StringBuilder page, RunReport report)
    {
        page.Append(
            "<h2>Client calls</h2>\n<table><tr><th></th><th>ok</th><th>refused</th><th>unknown</th>"
                + "<th>median</th><th>p99</th><th>worst</th></tr>\n"
        );
        foreach (var (name, figures) in new[] { ("writes", report.Writes), ("reads", report.Reads) })
        {
            page.Append(
                    CultureInfo.InvariantCulture,
                    $"<tr><td>{name}</td><td>{figures.Ok}</td><td>{figures.Failed}</td><td>{figures.Unknown}</td>"
                )
                .Append(
                    CultureInfo.InvariantCulture,
                    $"<td>{figures.Median.TotalMilliseconds:0.0} ms</td><td>{figures.P99.TotalMilliseconds:0.0} ms</td>"
                )
                .Append(CultureInfo.InvariantCulture, $"<td>{figures.Worst.TotalMilliseconds:0.0} ms</td></tr>\n");
        }

        page.Append(
            CultureInfo.InvariantCulture,
            $"</table>\n<p>Longest time without an acknowledged write: {report.LongestWriteGap.TotalSeconds:0.00} s.</p>\n"
        );
    }

    private static void Faults(StringBuilder page, RunReport report)
    {
        page.Append("<h2>Faults</h2>\n<table><tr><th>fault</th><th>from</th><th>to</th><th>kind</th><th>what happened</th></tr>\n");
        foreach (var fault in report.Faults)
        {
            page.Append(
                    CultureInfo.InvariantCulture,
                    $"<tr><td>{fault.Number}</td><td>{fault.Start.TotalSeconds:0.00} s</td><td>{fault.End.TotalSeconds:0.00} s</td>"
                )
                .Append($"<td>{Text(fault.Kind)}</td><td>{(fault.Skipped ? "skipped: " : "")}{Text(fault.What)}")
                .Append($"{(fault.Error is null ? "" : " — " + Text(fault.Error))}</td></tr>\n");
        }

        page.Append("</table>\n");
    }

    private static void Logs(StringBuilder page, RunReport report)
    {
        var all = Chronicle.Of(report);
        var shown = Chronicle.Shortened([.. all.Where(line => line.At >= report.FaultsFrom)], MaxLogLines).ToList();
        page.Append(
                $"<h2>Logs of the application</h2>\n<p class=\"muted\">These are the {shown.Count} lines that are closest to the faults. "
            )
            .Append($"<code>logs/{ReportFiles.ApplicationLog}</code> has all {all.Count}.</p>\n<pre class=\"log\">")
            .AppendJoin('\n', shown.Select(line => line.IsLog ? Text($"{line}") : $"<b>{Text($"{line}")}</b>"))
            .Append("</pre>\n");
    }
}
