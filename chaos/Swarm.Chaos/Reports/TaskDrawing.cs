using System.Text;
using Swarm.Chaos.Histories;
using static Swarm.Chaos.Reports.TimelineDrawing;

namespace Swarm.Chaos.Reports;

/// <summary>Draws a line for each task: a bar for each container, in the colour of its node, with a tick wherever it logged.</summary>
internal static class TaskDrawing
{
    private const double Row = 22;
    private const double Tick = 4;
    private const int LinesPerTick = 3;
    private const int MaxLine = 160;

    private static readonly string[] NodeColors = ["#bcd0f7", "#bfe3c0", "#ddc7ec", "#f3dfa2", "#b4e1e2", "#d5d8de", "#f2c9dd"];

    /// <summary>Returns where the drawing ends.</summary>
    public static double Write(StringBuilder page, IReadOnlyList<TaskRun> runs, Axis axis, double top)
    {
        var nodes = runs.Select(run => run.Node).Distinct().Order(StringComparer.Ordinal).ToList();
        foreach (
            var task in runs.Where(run => run.To > axis.From).GroupBy(run => run.Name).OrderBy(task => task.Key, StringComparer.Ordinal)
        )
        {
            RowLabel(page, top + 11, task.Key);
            foreach (var run in task)
            {
                var (x, width) = (axis.X(run.From), Math.Max(2, axis.X(run.To) - axis.X(run.From)));
                var title = Invariant($"{run.Name} on {run.Node}, {run.From.TotalSeconds:0.0} to {run.To.TotalSeconds:0.0} s");
                Bar(page, x, top, width, NodeColors[nodes.IndexOf(run.Node) % NodeColors.Length], title);
                if (width > Row)
                {
                    page.Append(Invariant($"<text x=\"{x + 3:0.0}\" y=\"{top + 11}\">{HtmlReport.Text(run.Node)}</text>\n"));
                }
            }

            foreach (
                var lines in task.SelectMany(run => run.Log).Where(line => line.At >= axis.From).GroupBy(line => axis.Column(line.At, Tick))
            )
            {
                var text = string.Join('\n', lines.Take(LinesPerTick).Select(line => string.Concat(line.Text.Take(MaxLine))));
                Rectangle(page, lines.Key, top + 14, Tick - 1, Tick, "fill=\"#667\"", text);
            }

            top += Row;
        }

        return top;
    }
}
