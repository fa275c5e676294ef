using Swarm.Api.Wire;
using Swarm.Cli.Output;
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
internal readonly record struct OverviewLine(string Text, bool IsHeading = false);

/// <summary>Lays out the tables of `swarm top`. As in `docker stats`, a busy processor is 100%.</summary>
internal static class OverviewText
{
    private const string Unknown = "-";

    internal static string Summary(ClusterOverview cluster) =>
        $"{cluster.Nodes.Count(node => node.State == "ready")}/{cluster.Nodes.Count} nodes ready, "
        + $"{cluster.Services.Count(service => service.Running >= service.Desired)}/{cluster.Services.Count} services complete, "
        + $"{cluster.Tasks.Count(task => task.State == "running")}/{cluster.Tasks.Count} tasks running"
        + (cluster.HasLeader ? "" : ". No leader: this state may be outdated");

    internal static List<OverviewLine> Tables(ClusterOverview cluster, OverviewOrder order) =>
        [
            .. Table(
                ["NODE", "ROLE", "STATE", "TASKS", "CPU", "MEMORY", "NOTE"],
                Sorted(cluster.Nodes, order, node => (node.Cpus, node.Memory, 0)).Select(Cells)
            ),
            new(""),
            .. Table(
                ["SERVICE", "REPLICAS", "CPU", "MEMORY", "REQ/S", "RESTARTS", "NOTE"],
                Sorted(cluster.Services, order, service => (service.Cpus, service.Memory, service.Restarts)).Select(Cells)
            ),
            .. VolumeTable(cluster.Volumes ?? []),
            new(""),
            .. Table(
                ["TASK", "NODE", "STATE", "CPU", "MEMORY", "RESTARTS", "NOTE"],
                Sorted(cluster.Tasks, order, task => (task.Cpus, task.Memory, task.Restarts)).Select(Cells)
            ),
        ];

    private static List<OverviewLine> VolumeTable(IReadOnlyList<ClusterVolume> volumes) =>
        volumes.Count == 0 ? [] : [new(""), .. Table(["VOLUME", "NODE", "STATE", "SIZE", "USERS", "NOTE"], volumes.Select(Cells))];

    private static string[] Cells(ClusterVolume volume) =>
        [volume.Name, volume.Node, volume.State, Size(volume.Size), string.Join(",", volume.Users), volume.Note];

    private static string[] Cells(NodeOverview node) =>
        [
            node.Hostname,
            node.Role,
            node.Availability == "active" ? node.State : $"{node.State}, {node.Availability}",
            Invariant($"{node.Tasks}"),
            Invariant($"{Percent(node.Cpus)} / {node.TotalCpus * 100:0}%"),
            $"{Size(node.Memory)} / {Size(node.TotalMemory)}",
            node.Note,
        ];

    private static string[] Cells(ServiceOverview service) =>
        [
            service.Name,
            $"{service.Running}/{service.Desired}" + (service.Scale.Length > 0 ? $" ({service.Scale})" : ""),
            Percent(service.Cpus),
            Size(service.Memory),
            service.Requests is { } requests ? Invariant($"{requests:0.0}") : Unknown,
            Invariant($"{service.Restarts}"),
            service.Note,
        ];

    private static string[] Cells(TaskOverview task) =>
        [
            task.Name,
            task.Node.Length > 0 ? task.Node : Unknown,
            task.State,
            Percent(task.Cpus),
            Size(task.Memory),
            Invariant($"{task.Restarts}"),
            task.Note,
        ];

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
    private static IEnumerable<OverviewLine> Table(string[] headings, IEnumerable<string[]> cells)
    {
        var rows = cells.Prepend(headings).ToList();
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

    private static string Percent(double? cpus) => cpus is { } value ? Invariant($"{value * 100:0.0}%") : Unknown;

    private static string Size(long? bytes) => bytes is { } value ? Units.BinarySize(value) : Unknown;
}
