using System.Globalization;
using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the report as Markdown, for a comment in a pull request.</summary>
public static class MarkdownReport
{
    public static void Write(RunReport report, TextWriter output)
    {
        output.WriteLine($"### {MarkdownText.Plain(report.Scenario)}, seed {report.Seed}: {TextReport.Word(report.Verdict)}\n");
        if (report.Headline is { } first)
        {
            output.WriteLine($"**{MarkdownText.Plain(first.Title)}**\n");
            output.WriteLine(string.Concat(first.Body.Select(line => $"- {MarkdownText.Plain(line)}\n")));
        }

        output.WriteLine($"{MarkdownText.Plain(report.Story)}\n");
        if (report.Gaps is { } gaps)
        {
            output.WriteLine($"**{MarkdownText.Plain(gaps)}**\n");
        }

        output.WriteLine("| | property | result |\n|---|---|---|");
        foreach (var finding in report.Findings.OrderByDescending(f => f.Verdict))
        {
            var details = finding.Verdict == Verdict.Held ? [] : finding.Details;
            var cells = new[] { TextReport.Word(finding.Verdict), finding.Property, string.Join("\n", details.Prepend(finding.Summary)) };
            output.WriteLine($"| {string.Join(" | ", cells.Select(MarkdownText.Plain))} |");
        }

        if (report.Cycles.Count > 0)
        {
            output.WriteLine("\n| | fault | afterwards |\n|---|---|---|");
        }

        foreach (var cycle in report.Cycles)
        {
            string[] cells = [TextReport.Word(cycle.Verdict), $"{cycle.Numbers}: {cycle.Name}", cycle.Outcome];
            output.WriteLine($"| {string.Join(" | ", cells.Select(MarkdownText.Plain))} |");
        }

        if (report.Calls.Count > 0)
        {
            output.WriteLine("\n| call | |\n|---|---|");
        }

        foreach (var call in report.Calls)
        {
            output.WriteLine($"| {MarkdownText.Plain($"{call.From} to {call.To}")} | {MarkdownText.Plain(call.State)} |");
        }

        output.WriteLine("\n<details><summary>Faults</summary>\n\n| | from | to | fault |\n|---|---|---|---|");
        foreach (var fault in report.Faults)
        {
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"| {fault.Number} | {fault.Start.TotalSeconds:0.0} s | {fault.End.TotalSeconds:0.0} s | "
                ) + $"{MarkdownText.Plain($"{fault.Kind}: {(fault.Skipped ? "skipped, " : "")}{fault.What}")} |"
            );
        }

        output.WriteLine($"\n</details>\n\nRepeat with {string.Join(" or ", report.Repeats.Select(MarkdownText.Code))}.");
    }
}
