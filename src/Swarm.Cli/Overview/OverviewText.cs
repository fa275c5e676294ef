using Swarm.Api.Wire;
using Swarm.Contracts.Values;
using Swarm.Model;
using static System.FormattableString;

namespace Swarm.Cli.Overview;

internal enum OverviewOrder
{
    Name,
    Cpu,
    Memory,
    Restarts,
}

/// <param name="IsHeading">Whether the line names the columns of a table.</param>
internal readonly record struct OverviewLine(string Text, bool IsHeading = false, bool IsProblem = false);

/// <summary>Lays out the tables of `swarm top`. As in `docker stats`, a busy processor is 100%.</summary>
internal static class OverviewText
{
    private const int MaxProblems = 5;

    private static readonly OverviewColumns Columns = new(
        bytes => HumanUnits.BinarySize(bytes),
        cpus => Invariant($"{cpus * 100:0.0}%"),
        "-"
    );

    internal static string Summary(ClusterOverview cluster) =>
        $"{cluster.Nodes.Count(node => node.State == "ready")}/{cluster.Nodes.Count} nodes ready, "
        + $"{cluster.Services.Count(service => service.Running >= service.Desired)}/{cluster.Services.Count} services complete, "
        + $"{cluster.Tasks.Count(task => task.State == "running")}/{cluster.Tasks.Count} tasks running"
        + (cluster.HasLeader ? "" : ". No leader: this state may be outdated");

    internal static List<OverviewLine> Tables(ClusterOverview cluster, OverviewOrder order) =>
        [
            .. Table(Columns.Nodes, Sorted(cluster.Nodes, order, node => (node.Cpus, node.Memory, 0))),
            .. (cluster.Notes ?? []).Select(note => new OverviewLine(TerminalText.Printable($"cluster: {note}"))),
            new(""),
            .. Table(Columns.Services, Sorted(cluster.Services, order, service => (service.Cpus, service.Memory, service.Restarts))),
            .. VolumeTable(cluster.Volumes ?? []),
            new(""),
            .. Table(Columns.Tasks, Sorted(cluster.Tasks, order, task => (task.Cpus, task.Memory, task.Restarts))),
        ];

    /// <summary>Repeats the notes about problems in whole lines, because a narrow screen cuts them off.</summary>
    internal static IEnumerable<OverviewLine> Problems(ClusterOverview cluster, int columns) =>
        cluster
            .Services.Where(service => service.Running < service.Desired)
            .Select(service => (service.Name, service.Note))
            .Concat((cluster.Notes ?? []).Select(note => (Name: "cluster", Note: note)))
            .Concat(cluster.Nodes.Select(node => (Name: node.Hostname, node.Note)))
            .Where(one => one.Note.Length > 0)
            .Take(MaxProblems)
            .SelectMany(one => TerminalText.Printable($"{one.Name}: {one.Note}").EnumerateRunes().Chunk(Math.Max(1, columns)))
            .Select(line => new OverviewLine(string.Concat(line), IsProblem: true));

    private static List<OverviewLine> VolumeTable(IReadOnlyList<ClusterVolume> volumes) =>
        volumes.Count == 0 ? [] : [new(""), .. Table(Columns.Volumes, volumes)];

    /// <summary>The engine sends the rows by name, and the sort is stable.</summary>
    private static IEnumerable<T> Sorted<T>(
        IEnumerable<T> rows,
        OverviewOrder order,
        Func<T, (double? Cpus, long? Memory, long Restarts)> figures
    ) =>
        rows.OrderByDescending(row =>
            order switch
            {
                OverviewOrder.Cpu => figures(row).Cpus ?? -1,
                OverviewOrder.Memory => figures(row).Memory ?? -1,
                OverviewOrder.Restarts => figures(row).Restarts,
                _ => 0,
            }
        );

    /// <summary>Columns are narrower than in docker's tables, to leave room for the notes.</summary>
    private static IEnumerable<OverviewLine> Table<T>(OverviewColumn<T>[] columns, IEnumerable<T> items)
    {
        var headings = Array.ConvertAll(columns, column => column.Name.ToUpperInvariant());
        var rows = items.Select(item => Array.ConvertAll(columns, column => column.Text(item))).Prepend(headings).ToList();
        var widths = headings.Select((_, column) => rows.Max(row => TerminalText.Width(row[column])) + 2).ToList();
        return rows.Select(
            (row, index) =>
                new OverviewLine(
                    TerminalText
                        .Printable(
                            string.Concat(row.Select((cell, column) => cell + new string(' ', widths[column] - TerminalText.Width(cell))))
                        )
                        .TrimEnd(),
                    index == 0
                )
        );
    }
}
