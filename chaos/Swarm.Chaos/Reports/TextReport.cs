using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the report as text for the terminal.</summary>
public static class TextReport
{
    public static void Write(RunReport report, TextWriter output)
    {
        output.WriteLine();
        if (report.Headline is { } first)
        {
            var lines = first.Body.Prepend(first.Title).Select(ReportText.Printable);
            output.WriteLine($"  {Word(first.Verdict), -9} {string.Join("\n              ", lines)}\n");
        }

        foreach (var finding in report.Findings)
        {
            output.WriteLine($"  {Word(finding.Verdict), -9} {ReportText.Printable($"{finding.Property}: {finding.Summary}")}");
            foreach (var detail in finding.Details)
            {
                output.WriteLine($"              {ReportText.Printable(detail)}");
            }
        }

        output.WriteLine();
        Cycles(report.Cycles, output);
        foreach (var calls in report.Calls.GroupBy(call => (call.From, call.State), call => call.To))
        {
            output.WriteLine($"  calls     {calls.Key.From} to {string.Join(", ", calls)}: {calls.Key.State}");
        }

        foreach (var move in Chronicle.Moves(report).Take(Finding.MaxDetails))
        {
            output.WriteLine($"  moved     {move}");
        }

        if (report.Operations.Count > 0)
        {
            output.WriteLine($"  writes    {Figures(report.Writes)}; longest gap {report.LongestWriteGap.TotalSeconds:0.00} s");
            output.WriteLine($"  reads     {Figures(report.Reads)}");
        }

        foreach (var command in report.Repeats)
        {
            output.WriteLine($"  repeat    {command}");
        }

        output.WriteLine();
        output.WriteLine($"{report.Scenario}, seed {report.Seed}: {Word(report.Verdict)}{(report.Gaps is { } gaps ? "; " + gaps : "")}");
    }

    public static string Word(Verdict verdict) =>
        verdict switch
        {
            Verdict.Held => "held",
            Verdict.Violated => "VIOLATED",
            _ => "UNKNOWN",
        };

    private static void Cycles(IReadOnlyList<CycleResult> cycles, TextWriter output)
    {
        if (cycles.Count == 0)
        {
            return;
        }

        var width = cycles.Max(cycle => cycle.Name.Length);
        foreach (var cycle in cycles)
        {
            output.WriteLine($"  {Word(cycle.Verdict), -9} fault {cycle.Numbers, -3} {cycle.Name.PadRight(width)}  {cycle.Outcome}");
        }

        output.WriteLine();
    }

    private static string Figures(CallFigures f) =>
        $"{f.Ok} ok, {f.Failed} refused, {f.Unknown} unknown; median {Ms(f.Median)}, p99 {Ms(f.P99)}, worst {Ms(f.Worst)}";

    private static string Ms(TimeSpan time) => $"{time.TotalMilliseconds:0.0} ms";
}
