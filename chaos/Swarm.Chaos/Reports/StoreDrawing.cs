using System.Text;
using Swarm.Api.Client;
using Swarm.Chaos.Histories;
using static Swarm.Chaos.Reports.TimelineDrawing;

namespace Swarm.Chaos.Reports;

/// <summary>Draws the operations of each workload for a store, with a line for the clients of each member.</summary>
internal static class StoreDrawing
{
    private const double Title = 18,
        Row = 16,
        Column = 3;

    /// <summary>Returns where the drawing ends.</summary>
    public static double Write(StringBuilder page, IEnumerable<Operation> operations, Axis axis, double top)
    {
        foreach (var workload in operations.Where(operation => operation.Workload is not null).GroupBy(operation => operation.Workload))
        {
            var anomalies = workload
                .Select(operation => operation.Anomaly)
                .OfType<string>()
                .CountBy(word => word)
                .Select(count => $", {count.Value} {count.Key}");
            Label(page, top + 12, HtmlReport.Text($"{workload.Key}: {Plural.Of(workload.Count(), "operation")}{string.Concat(anomalies)}"));
            top += Title;
            foreach (var member in workload.GroupBy(operation => operation.Node).OrderBy(member => member.Key, StringComparer.Ordinal))
            {
                RowLabel(page, top + 11, member.Key);
                foreach (
                    var column in member
                        .Where(o => o.Invoked >= axis.From || o.Anomaly is not null)
                        .GroupBy(o => axis.Column(o.Invoked, Column))
                )
                {
                    Mark(page, column.MaxBy(operation => (operation.Anomaly is not null, operation.Outcome))!, column.Key, top);
                }

                top += Row;
            }
        }

        return top;
    }

    /// <summary>An anomaly is also taller, for readers who do not tell the colours apart.</summary>
    private static void Mark(StringBuilder page, Operation worst, double x, double top)
    {
        var (color, inset, title) = worst switch
        {
            { Anomaly: { } anomaly } => ("#c0262d", 0, $"{anomaly}: {worst}"),
            { Outcome: Outcome.Ok } => ("#5aa97b", 3, ""),
            { Outcome: Outcome.Failed } => ("#9aa3b2", 5, $"{worst}: {worst.Error}"),
            _ => ("#e8a01e", 3, $"{worst}: {worst.Error}"),
        };
        Rectangle(page, x, top + inset, Column, Row - 2 - (2 * inset), $"fill=\"{color}\"", title);
    }
}
