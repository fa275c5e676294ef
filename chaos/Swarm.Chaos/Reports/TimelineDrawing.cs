using System.Globalization;
using System.Text;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Reports;

/// <summary>Draws the faults, and what the cluster or the application did, on a common time axis as SVG.</summary>
internal static class TimelineDrawing
{
    private const double Width = 1140;
    private const double Left = 90;
    private const double LetterWidth = 5.6;
    private const int MaxLabel = 48;
    private const int MaxName = 14;

    /// <summary>The time that is drawn before the faults.</summary>
    private static readonly TimeSpan Before = TimeSpan.FromSeconds(1);

    /// <summary>The shortest time without a leader that is drawn. Leaders are looked for at such intervals.</summary>
    private static readonly TimeSpan Blink = TimeSpan.FromMilliseconds(400);
    private const double Lane = 18;
    private const double Plot = 240;

    /// <summary>
    /// The approximate number of ordinary calls to draw. More would slow the page down without showing more. Failed and
    /// slow calls are always drawn.
    /// </summary>
    private const int MaxOrdinaryPoints = 6000;

    /// <summary>The lower end of the latency axis in milliseconds. The axis is logarithmic.</summary>
    private const double Fastest = 0.5;
    private const double Slowest = 5000;

    private static readonly string[] LeaderColors = ["#4063d8", "#389826", "#9558b2", "#cb3c33", "#d08700", "#0f8b8d", "#6b7280"];

    public static void Write(StringBuilder page, RunReport report)
    {
        var axis = new Axis(report.FaultsFrom - Before, report.End);
        var lanes = Lanes(report, axis);
        var rows = new StringBuilder();
        var bottom = Rows(rows, report, axis, ((lanes.Select(l => l.Lane).DefaultIfEmpty().Max() + 1) * Lane) + 12);
        page.Append(Invariant($"<div class=\"wide\"><svg viewBox=\"0 0 {Width} {bottom + 24}\" role=\"img\" aria-label=\"timeline\">\n"));
        Phases(page, report, axis, bottom);
        Label(page, 14, "faults");
        foreach (var (fault, lane) in lanes)
        {
            var color = fault.Skipped ? "#c9ced8" : "#f0a48f";
            var x = axis.X(fault.Start);
            Bar(page, x, (lane * Lane) + 2, Math.Max(2, axis.X(fault.End) - x), color, $"{fault.Number}. {fault.Kind}: {fault.What}");
            page.Append(Invariant($"<text x=\"{x + 3:0.0}\" y=\"{(lane * Lane) + 14}\">{HtmlReport.Text(LabelOf(fault))}</text>\n"));
        }

        page.Append(rows).Append("</svg></div>\n<p class=\"muted\">").AppendJoin(' ', Legend(report)).Append("</p>\n");
    }

    /// <summary>Draws everything below the faults, and returns where it ends. The cluster appears if a workload used it.</summary>
    private static double Rows(StringBuilder page, RunReport report, Axis axis, double top)
    {
        top = TaskDrawing.Write(page, report.Tasks, axis, top);
        top = StoreDrawing.Write(page, report.Operations, axis, top) + 6;
        if (report.TestRuns.Count > 0)
        {
            RowLabel(page, top + 11, "tests");
            foreach (var run in report.TestRuns.Where(run => run.Completed > axis.From))
            {
                var x = axis.X(run.Invoked);
                Bar(page, x, top, Math.Max(2, axis.X(run.Completed) - x), run.IsGood ? "#5aa97b" : "#c0262d", run.Error ?? "passed");
            }

            top += Lane + 6;
        }

        foreach (var probe in report.Probes)
        {
            ProbeDrawing.Write(page, probe, axis, top);
            top += ProbeDrawing.Height;
        }

        if (report.Operations.Where(o => o.Workload is null).ToList() is [_, ..] calls)
        {
            Leaders(page, report, axis, top);
            Calls(page, report with { Operations = calls }, axis, top + (2 * Lane));
            top += (2 * Lane) + Plot;
        }

        return top;
    }

    private static IEnumerable<string> Legend(RunReport report)
    {
        (bool IsShown, string Text)[] parts =
        [
            (true, "Seconds count from the moment at which the first fault could happen."),
            (report.Tasks.Count > 0, "Each container is a bar with its node. Point at a tick below it for what it logged."),
            (
                report.Operations.Any(o => o.Workload is not null),
                "Operations are green if acknowledged, grey if refused and yellow if unknown. Tall red ones prove a violation."
            ),
            (report.TestRuns.Count > 0, "Each run of the tests is green if it passed, and red if it failed."),
            (report.Probes.Count > 0, "A probe's line is green while requests succeed, and its height is the latency. Red is an outage."),
            (
                report.Operations.Any(o => o.Workload is null),
                "Each dot is a call to the cluster: acknowledged writes blue, reads grey, refused orange, unknown red. "
                    + "The position shows when it was sent and how long it took."
            ),
        ];
        return parts.Where(part => part.IsShown).Select(part => part.Text);
    }

    /// <summary>The number and as much of the description as a bar may need, such as "2 kill: db.1 on w1 killed".</summary>
    private static string LabelOf(FaultEvent fault)
    {
        var text = $"{fault.Number} {fault.Kind}: {(fault.Skipped ? "skipped" : fault.What)}";
        return text.Length > MaxLabel ? text[..(MaxLabel - 1)] + "…" : text;
    }

    private static void Phases(StringBuilder page, RunReport report, Axis axis, double bottom)
    {
        var (from, to, whole) = (axis.X(report.FaultsFrom), axis.X(report.FaultsTo), axis.X(report.WholeAt));
        page.Append(Invariant($"<rect x=\"{from}\" y=\"0\" width=\"{to - from}\" height=\"{bottom}\" fill=\"#fdf1ec\"/>\n"));
        page.Append(Invariant($"<rect x=\"{to}\" y=\"0\" width=\"{whole - to}\" height=\"{bottom}\" fill=\"#fbf7e3\">"));
        page.Append("<title>recovery</title></rect>\n");
        for (var second = 0; second <= report.End.TotalSeconds; second += Math.Max(1, 5 * (int)((report.End.TotalSeconds + 95) / 120)))
        {
            var x = axis.X(TimeSpan.FromSeconds(second));
            page.Append(Invariant($"<line x1=\"{x}\" y1=\"0\" x2=\"{x}\" y2=\"{bottom}\" stroke=\"#e3e6ec\"/>"));
            page.Append(Invariant($"<text x=\"{x}\" y=\"{bottom + 16}\" text-anchor=\"middle\">{second} s</text>\n"));
        }
    }

    private static void Leaders(StringBuilder page, RunReport report, Axis axis, double top)
    {
        Label(page, top + 13, "leader");
        Bar(page, Left, top + 2, axis.X(report.End) - Left, "#f6d5cc", "no leader");
        var terms = report.Leaders.GroupBy(c => c.Term).Select(g => g.MinBy(c => c.At)!).OrderBy(c => c.At).ToList();
        var nodes = terms.Select(c => c.Node).Distinct().Order(StringComparer.Ordinal).ToList();
        for (var i = 0; i < terms.Count; i++)
        {
            var claim = terms[i];
            var next = i + 1 < terms.Count ? terms[i + 1].At : report.End;
            var until = claim.Until is { } seen && seen + Blink < next ? seen : next;
            var from = axis.X(claim.At);
            var to = axis.X(until);
            if (to <= from)
            {
                continue;
            }

            Bar(
                page,
                from,
                top + 2,
                to - from,
                LeaderColors[nodes.IndexOf(claim.Node) % LeaderColors.Length],
                $"{claim.Node} leads term {claim.Term}"
            );
            if (to - from > 44)
            {
                var name = HtmlReport.Text($"{claim.Node} · {claim.Term}");
                page.Append(Invariant($"<text x=\"{from + 4:0.0}\" y=\"{top + 14}\" style=\"fill:#fff\">{name}</text>\n"));
            }
        }
    }

    private static void Calls(StringBuilder page, RunReport report, Axis axis, double top)
    {
        Label(page, top + 10, "calls");
        foreach (var tick in (double[])[1, 10, 100, 1000])
        {
            var y = top + Y(tick);
            page.Append(Invariant($"<line x1=\"{Left}\" y1=\"{y}\" x2=\"{Width}\" y2=\"{y}\" stroke=\"#e3e6ec\"/>"));
            page.Append(Invariant($"<text x=\"{Left - 6}\" y=\"{y + 4}\" text-anchor=\"end\">{tick} ms</text>\n"));
        }

        var ordinary = report.Operations.Where(o => o.Outcome == Outcome.Ok).ToList();
        var every = Math.Max(1, (ordinary.Count + MaxOrdinaryPoints - 1) / MaxOrdinaryPoints);
        var slow = report.Writes.P99;
        foreach (
            var operation in report
                .Operations.Where(o => o.Outcome != Outcome.Ok)
                .Concat(ordinary.Where((o, i) => i % every == 0 || o.Latency >= slow))
        )
        {
            var color = operation.Outcome switch
            {
                Outcome.Failed => "#e8871e",
                Outcome.Unknown => "#c0262d",
                _ => operation.IsWrite ? "#4063d8" : "#9aa3b2",
            };
            var (x, y) = (axis.X(operation.Invoked), top + Y(operation.Latency.TotalMilliseconds));
            page.Append(Invariant($"<circle cx=\"{x:0.0}\" cy=\"{y:0.0}\" r=\"1.8\" fill=\"{color}\">"));
            if (operation.Outcome != Outcome.Ok || operation.Latency >= slow)
            {
                page.Append("<title>").Append(HtmlReport.Text($"{operation} {operation.Error}")).Append("</title>");
            }

            page.Append("</circle>\n");
        }
    }

    /// <summary>Assigns faults whose bars or labels overlap to different lanes.</summary>
    private static List<(FaultEvent Fault, int Lane)> Lanes(RunReport report, Axis axis)
    {
        var ends = new List<double>();
        var placed = new List<(FaultEvent, int)>();
        foreach (var fault in report.Faults.OrderBy(f => f.Start))
        {
            var start = axis.X(fault.Start);
            var lane = ends.FindIndex(end => end <= start);
            if (lane < 0)
            {
                lane = ends.Count;
                ends.Add(0);
            }

            ends[lane] = Math.Max(axis.X(fault.End), start + (LabelOf(fault).Length * LetterWidth)) + 6;
            placed.Add((fault, lane));
        }

        return placed;
    }

    internal static void Label(StringBuilder page, double y, string text) =>
        page.Append(Invariant($"<text x=\"0\" y=\"{y}\" font-weight=\"600\">{text}</text>\n"));

    internal static void Bar(StringBuilder page, double x, double y, double width, string color, string title) =>
        page.Append(Invariant($"<rect x=\"{x:0.0}\" y=\"{y}\" width=\"{width:0.0}\" height=\"{Lane - 4}\" rx=\"2\" fill=\"{color}\">"))
            .Append($"<title>{HtmlReport.Text(title)}</title></rect>\n");

    internal static void Rectangle(StringBuilder page, double x, double y, double width, double height, string fill, string title) =>
        page.Append(Invariant($"<rect x=\"{x:0.0}\" y=\"{y:0.0}\" width=\"{width:0.0}\" height=\"{height:0.0}\" {fill}>"))
            .Append($"<title>{HtmlReport.Text(title)}</title></rect>\n");

    /// <summary>Writes the name of a line left of it. A long one keeps its end, which tells members apart.</summary>
    internal static void RowLabel(StringBuilder page, double y, string name) =>
        page.Append(Invariant($"<text x=\"{Left - 6}\" y=\"{y}\" text-anchor=\"end\">"))
            .Append(HtmlReport.Text(name.Length > MaxName ? "…" + name[^(MaxName - 1)..] : name))
            .Append("</text>\n");

    private static double Y(double milliseconds) =>
        Plot * (1 - (Math.Log(Math.Clamp(milliseconds, Fastest, Slowest) / Fastest) / Math.Log(Slowest / Fastest)));

    internal static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    internal readonly record struct Axis(TimeSpan From, TimeSpan To)
    {
        public double X(TimeSpan at) => Left + ((Width - Left) * Math.Clamp((at - From) / (To - From), 0, 1));

        public double Column(TimeSpan at, double width) => Math.Floor(X(at) / width) * width;
    }
}
