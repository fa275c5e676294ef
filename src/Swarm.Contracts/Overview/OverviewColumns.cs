using static System.FormattableString;

namespace Swarm.Api.Wire;

public sealed record OverviewColumn<TRow>(string Name, Func<TRow, string> Text);

/// <summary>The columns of both `swarm top` and the web page. OverviewWriter in Swarm.Api computes their values.</summary>
/// <param name="size">Formats bytes.</param>
/// <param name="percent">Formats a share, or a number of busy CPUs.</param>
/// <param name="unknown">Stands for a figure that was not measured.</param>
public sealed class OverviewColumns(Func<long, string> size, Func<double, string> percent, string unknown)
{
    public OverviewColumn<NodeOverview>[] Nodes =>
        [
            new("Node", node => node.Hostname),
            new("Role", node => node.Role),
            new("State", node => node.Availability == "active" ? node.State : $"{node.State}, {node.Availability}"),
            new("Tasks", node => Invariant($"{node.Tasks}")),
            new("CPU", node => Invariant($"{Percent(node.Cpus)} / {node.TotalCpus * 100:0}%")),
            new("Memory", node => $"{Size(node.Memory)} / {Size(node.TotalMemory)}"),
            new("Reserved", Reserved),
            new("Note", node => node.Note),
        ];

    public OverviewColumn<ServiceOverview>[] Services =>
        [
            new("Service", service => service.Name),
            new("Replicas", service => service.Replicas + (service.Scale.Length > 0 ? $" ({service.Scale})" : "")),
            new("CPU", service => Percent(service.Cpus)),
            new("Memory", service => Size(service.Memory)),
            new("Req/s", service => service.Requests is { } requests ? Invariant($"{requests:0.0}") : unknown),
            new("Restarts", service => Invariant($"{service.Restarts}")),
            new("Note", service => service.Note),
        ];

    public OverviewColumn<ClusterVolume>[] Volumes =>
        [
            new("Volume", volume => volume.Name),
            new("Node", volume => volume.Node),
            new("State", volume => volume.State),
            new("Size", volume => Size(volume.Size)),
            new("Users", volume => string.Join(",", volume.Users)),
            new("Note", volume => volume.Note),
        ];

    public OverviewColumn<TaskOverview>[] Tasks =>
        [
            new("Task", task => task.Name),
            new("Node", task => task.Node.Length > 0 ? task.Node : unknown),
            new("State", task => task.State),
            new("CPU", task => Percent(task.Cpus)),
            new("Memory", task => Size(task.Memory)),
            new("Restarts", task => Invariant($"{task.Restarts}")),
            new("Note", task => task.Note),
        ];

    public string Percent(double? cpus) => cpus is { } value ? percent(value) : unknown;

    public string Size(long? bytes) => bytes is { } value ? size(value) : unknown;

    private string Reserved(NodeOverview node) =>
        node is { ReservedCpus: { } cpus, ReservedMemory: { } memory, TotalCpus: > 0, TotalMemory: > 0 }
            ? $"{percent(cpus / node.TotalCpus)} CPU, {percent((double)memory / node.TotalMemory)} memory"
            : unknown;
}
