using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Services;

/// <summary>Tasks as `docker service ps` shows them: by name, the newest of each slot first and the older ones below it.</summary>
internal sealed class TaskList(Session session, bool isUntruncated, bool resolvesNames)
{
    private const int ErrorWidth = 30;
    private const int MaxCauses = 5;

    /// <summary>Keeps the line of a request well below the 8 KiB that servers accept.</summary>
    private const int IdsPerRequest = 100;

    private const string Indent = " \\_ ";

    public async Task WriteAsync(IReadOnlyList<TaskInspect> tasks, string format, bool isQuiet, CancellationToken cancellation)
    {
        var engine = session.Engine;
        IReadOnlyList<Node> all = [];
        if (resolvesNames)
        {
            all = await engine.NodesAsync(cancellation);
        }

        var nodes = all.ToDictionary(node => node.ID, node => node.Description?.Hostname ?? node.ID);
        var services = await NamesOfServicesAsync(resolvesNames ? tasks : [], cancellation);
        var rows = tasks
            .Select(task => new Row(task, NameOf(task, services), nodes.GetValueOrDefault(task.NodeID ?? "", task.NodeID ?? "")))
            .OrderBy(row => row.Name.Split('.')[0], StringComparer.Ordinal)
            .ThenBy(row => row.Task.Slot)
            .ThenBy(row => row.Name, StringComparer.Ordinal)
            .ThenByDescending(row => (row.Task.Sequence, row.Task.CreatedAt))
            .ToList();

        // Only the default table nests older tasks below the newest of their slot.
        if (format is "" or "table" && !isQuiet)
        {
            var previous = "";
            foreach (var row in rows)
            {
                (previous, row.Name) = (row.Name, row.Name == previous ? Indent + row.Name : row.Name);
            }
        }

        const string table = "{{.ID}}\t{{.Name}}\t{{.Image}}\t{{.Node}}\t{{.DesiredState}}\t{{.CurrentState}}\t{{.Error}}\t{{.Ports}}",
            raw =
                "id: {{.ID}}\nname: {{.Name}}\nimage: {{.Image}}\nnode: {{.Node}}\ndesired_state: {{.DesiredState}}\n"
                + "current_state: {{.CurrentState}}\nerror: {{.Error}}\nports: {{.Ports}}\n";
        await new ListFormat<Row>(Fields(isQuiet), table) { Raw = isQuiet ? "id: {{.ID}}" : raw }.WriteAsync(session, format, rows);
        foreach (var cause in format is "" or "table" && !isQuiet && !session.IsDocker ? Causes(rows, services) : [])
        {
            session.Warn(cause);
        }

        NodeWarnings.Write(session, format, isQuiet ? [] : all, onlyFailures: true);
    }

    private async Task<Dictionary<string, string>> NamesOfServicesAsync(IReadOnlyList<TaskInspect> tasks, CancellationToken cancellation)
    {
        Dictionary<string, string> names = [];
        var filters = tasks.Select(task => task.ServiceID).OfType<string>().Distinct().Select(id => KeyValuePair.Create("id", id));
        foreach (var some in filters.Chunk(IdsPerRequest))
        {
            foreach (var service in await session.Engine.ServicesAsync(cancellation, some))
            {
                names[service.ID] = service.Spec?.Name ?? service.ID;
            }
        }

        return names;
    }

    /// <summary>Returns what the table cuts off: the latest error of each slot that does not run, or has just failed.</summary>
    private IEnumerable<string> Causes(List<Row> rows, Dictionary<string, string> services) =>
        rows.GroupBy(row => NameOf(row.Task, services), row => row.Task)
            .SelectMany(
                slot => slot.Take(2).Where(task => HidesCause(task, slot.First())).Take(1),
                (slot, task) => (Name: slot.Key, Error: TaskErrors.Of(task))
            )
            .DistinctBy(cause => cause.Error)
            .Take(MaxCauses)
            .Select(cause => $"{cause.Name}: {cause.Error}");

    private bool HidesCause(TaskInspect task, TaskInspect newest) =>
        task.Status is { State: "failed" or "rejected" or "pending", Err: { } error }
        && (newest.Status?.State != "running" || Age(newest) < TimeSpan.FromMinutes(1))
        && (task.Status.Output is not null || (!isUntruncated && error.Length > ErrorWidth));

    private FieldList<Row> Fields(bool isQuiet) =>
        new()
        {
            { "ID", "ID", row => isUntruncated || isQuiet ? row.Task.ID : Units.ShortId(row.Task.ID) },
            { "Name", "NAME", row => row.Name },
            { "Image", "IMAGE", row => Image(row.Task.Spec?.ContainerSpec?.Image ?? "") },
            { "Node", "NODE", row => row.Node },
            { "DesiredState", "DESIRED STATE", row => Capitalize(row.Task.DesiredState) },
            {
                "CurrentState",
                "CURRENT STATE",
                row => $"{Capitalize(row.Task.Status?.State)} {HumanUnits.Duration(Age(row.Task)).ToLowerInvariant()} ago"
            },
            { "Error", "ERROR", row => Error(row.Task.Status?.Err ?? "") },
            {
                "Ports",
                "PORTS",
                row =>
                    string.Join(
                        ',',
                        from port in row.Task.Status?.PortStatus?.Ports ?? []
                        let label = row.Task.Spec?.ContainerSpec?.Labels?.GetValueOrDefault(Model.ProjectLabels.Ports)
                        from address in Model.ProjectLabels.AddressesOf(label, $"{port.TargetPort}/{port.Protocol}")
                        select $"{HostOf(address)}:{port.PublishedPort}->{port.TargetPort}/{port.Protocol}"
                    )
            },
        };

    private TimeSpan Age(TaskInspect task) =>
        session.Time.GetUtcNow().UtcDateTime - (task.Status?.Timestamp ?? session.Time.GetUtcNow().UtcDateTime);

    private string Image(string image) => isUntruncated ? image : image.Split('@')[0];

    private string Error(string error) => error.Length == 0 ? "" : $"\"{(isUntruncated ? error : Units.Ellipsis(error, ErrorWidth))}\"";

    private static string NameOf(TaskInspect task, Dictionary<string, string> services)
    {
        var service = services.GetValueOrDefault(task.ServiceID ?? "", task.ServiceID ?? "");
        return task.Slot is > 0 and var slot ? $"{service}.{slot}" : $"{service}.{task.NodeID}";
    }

    private static string HostOf(string address) =>
        address switch
        {
            "" => "*",
            _ when address.Contains(':', StringComparison.Ordinal) => $"[{address}]",
            _ => address,
        };

    private static string Capitalize(string? word) => string.IsNullOrEmpty(word) ? "" : char.ToUpperInvariant(word[0]) + word[1..];

    private sealed class Row(TaskInspect task, string name, string node)
    {
        public TaskInspect Task { get; } = task;
        public string Name { get; set; } = name;
        public string Node { get; } = node;
    }
}
