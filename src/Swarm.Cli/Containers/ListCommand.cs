using Swarm.Cli.Output;
using Swarm.Contracts.Values;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>`docker ps`.</summary>
internal static class ListCommand
{
    private const int CommandWidth = 20,
        MountWidth = 15;

    private const string Table = "{{.ID}}\t{{.Image}}\t{{.Command}}\t{{.RunningFor}}\t{{.Status}}\t{{.Ports}}\t{{.Names}}",
        Raw =
            "container_id: {{.ID}}\nimage: {{.Image}}\ncommand: {{.Command}}\ncreated_at: {{.CreatedAt}}\nstate:{{pad .State 1 0}}\n"
            + "status:{{pad .Status 1 0}}\nnames: {{.Names}}\nlabels:{{pad .Labels 1 0}}\nports:{{pad .Ports 1 0}}\n";

    public static Command Create()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Show all containers, not only running ones");
        var last = flags.Number("last", 'n', "Show the n containers created last, in any state", shownDefault: -1);
        var latest = flags.Switch("latest", 'l', "Show the container created last, in any state");
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        var size = flags.Switch("size", 's', "Show the sizes of the containers");
        var list = new ListFlags(flags, "psFormat");
        return new Command("", "List containers", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var format = list.Format(session);
            if (list.IsQuiet && list.HasFormat)
            {
                await session.Error.WriteLineAsync("WARNING: Ignoring custom format, because both --format and --quiet are set.");
                format = format == "raw" ? "container_id: {{.ID}}" : "{{.ID}}";
            }

            var limit = latest.Value && last.Value is null or -1 ? 1 : last.Value;
            var withSizes = size.IsSet ? size.Value : Functions.MayUse(format, "Size");
            var containers = await session.Engine.ContainersAsync(
                all.Value,
                limit > 0 ? limit : null,
                withSizes,
                call.Cancellation,
                list.Filters
            );
            await new ListFormat<ContainerSummary>(Fields(session, noTruncate.Value), withSizes ? Table + "\t{{.Size}}" : Table)
            {
                Raw = withSizes ? Raw + "size: {{.Size}}\n" : Raw,
            }.WriteAsync(session, format, containers);
            return 0;
        });
    }

    public static FieldList<ContainerSummary> Fields(Session session, bool isUntruncated) =>
        new()
        {
            { "ID", "CONTAINER ID", container => isUntruncated ? container.Id : Units.ShortId(container.Id) },
            { "Names", "NAMES", container => Names(container, isUntruncated) },
            { "Image", "IMAGE", container => Image(container, isUntruncated) },
            {
                "Command",
                "COMMAND",
                container => Quote(isUntruncated ? container.Command : Units.Ellipsis(container.Command, CommandWidth))
            },
            { "CreatedAt", "CREATED AT", container => Units.Time(Created(container), session.Time.LocalTimeZone) },
            { "RunningFor", "CREATED", container => Units.Age(Created(container), session.Time) },
            { "Ports", "PORTS", container => PortText.Of(container.Ports ?? []) },
            { "State", "STATE", container => container.State },
            { "Status", "STATUS", container => container.Status },
            { "Size", "SIZE", Size },
            { "Labels", "LABELS", container => Labels.Text(container.Labels) },
            { "Label", "", container => Labels.Function(container.Labels) },
            { "Mounts", "MOUNTS", container => Mounts(container, isUntruncated) },
            { "LocalVolumes", "LOCAL VOLUMES", container => $"{container.Mounts?.Count(mount => mount.Driver == "local") ?? 0}" },
            {
                "Networks",
                "NETWORKS",
                container => string.Join(',', (container.NetworkSettings?.Networks ?? []).Keys.Order(StringComparer.Ordinal))
            },
            { "Platform", "PLATFORM", _ => null },
        };

    private static DateTimeOffset Created(ContainerSummary container) => DateTimeOffset.FromUnixTimeSeconds(container.Created);

    /// <summary>Hides the names of links, such as /web/db, unless the output is not truncated.</summary>
    private static string Names(ContainerSummary container, bool isUntruncated) =>
        string.Join(',', (container.Names ?? []).Select(name => name.TrimStart('/')).Where(name => isUntruncated || !name.Contains('/')));

    private static string Image(ContainerSummary container, bool isUntruncated) =>
        container.Image switch
        {
            null or "" => "<no image>",
            var image when isUntruncated => image,
            var image when image == container.ImageID => Units.ShortId(image),
            var image => image.Split('@')[0],
        };

    private static string Quote(string command) =>
        $"\"{command.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n").Replace("\t", "\\t")}\"";

    private static string Size(ContainerSummary container)
    {
        var own = HumanUnits.Size(container.SizeRw ?? 0);
        return container.SizeRootFs is > 0 and var whole ? $"{own} (virtual {HumanUnits.Size(whole)})" : own;
    }

    private static string Mounts(ContainerSummary container, bool isUntruncated) =>
        string.Join(
            ',',
            (container.Mounts ?? [])
                .Select(mount => mount.Name is { Length: > 0 } name ? name : mount.Source ?? "")
                .Select(name => isUntruncated ? name : Units.Ellipsis(name, MountWidth))
        );
}
