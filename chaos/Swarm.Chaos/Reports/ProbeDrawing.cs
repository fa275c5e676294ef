using System.Text;
using Swarm.Api.Client;
using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Reports;

/// <summary>Draws the answers to one probe as a strip below the faults.</summary>
internal static class ProbeDrawing
{
    public const double Height = 44;
    private const double Title = 13;
    private const double Strip = 24;

    /// <summary>The width of a column in pixels. It shows the slowest answer of its time.</summary>
    private const double Column = 2;

    /// <summary>The ends of the latency axis in milliseconds. The axis is logarithmic.</summary>
    private const double Fastest = 1;
    private const double Slowest = 5000;

    public static void Write(StringBuilder page, ProbeFigures probe, TimelineDrawing.Axis axis, double top)
    {
        var text = $"{probe.Name}: {Plural.Of(probe.Asked, "request")}, {probe.Failed} failed, p99 {probe.P99.TotalMilliseconds:0} ms";
        TimelineDrawing.Label(page, top + 10, HtmlReport.Text(text));
        foreach (var column in probe.Samples.Where(s => s.IsGood).GroupBy(s => axis.Column(s.Invoked, Column)))
        {
            var slowest = Math.Clamp(column.Max(s => s.Latency).TotalMilliseconds, Fastest, Slowest);
            var height = 3 + ((Strip - 3) * Math.Log(slowest / Fastest) / Math.Log(Slowest / Fastest));
            TimelineDrawing.Rectangle(page, column.Key, top + Title + Strip - height, Column, height, "fill=\"#5aa97b\"", "");
        }

        foreach (var outage in probe.Outages)
        {
            var x = axis.X(outage.From);
            var title = TimelineDrawing.Invariant($"{outage.Length.TotalSeconds:0.00} s: {outage.Error}");
            var width = Math.Max(Column, axis.X(outage.To) - x);
            TimelineDrawing.Rectangle(page, x, top + Title, width, Strip, "fill=\"#c0262d\" fill-opacity=\"0.75\"", title);
        }
    }
}
