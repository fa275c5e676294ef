using Swarm.Api.Client;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;
using Swarm.Engine.Volumes;

namespace Swarm.Cli.Volumes;

/// <summary>`docker volume`.</summary>
internal static class VolumeCommands
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var driver = flags.Text("driver", 'd', "Driver of the volume", "local");
        var labels = flags.List("label", null, "Set metadata of the volume", check: Checks.Label);
        var name = flags.Add(new Flag<string>("name", null, "string", "", "", (_, text) => text) { IsHidden = true });
        var options = flags.List("opt", 'o', "Options of the driver", "map");
        return new Command("[VOLUME]", "Create a volume", flags, ArgumentCount.Between(0, 1), async call =>
        {
            if (name.IsSet && call.Arguments.Count > 0)
            {
                throw new CommandException("conflicting options: cannot specify a volume-name through both --name and as a positional arg");
            }

            var request = new VolumeCreateRequest
            {
                Name = call.Arguments.FirstOrDefault() ?? name.Value,
                Driver = driver.Value,
                DriverOpts = Values.Map(options.Value),
                Labels = Values.Map(labels.Value),
            };
            var volume = await call.Session.Engine.CreateVolumeAsync(request, call.Cancellation);
            await call.Session.Out.WriteLineAsync(volume.Name);
            return 0;
        });
    }

    public static Command List()
    {
        var flags = new FlagSet();
        var list = new ListFlags(flags, "volumesFormat", key: "Name");
        var cluster = flags.Switch("cluster", null, "List the named volumes of all nodes, with their sizes and users");
        return new Command("", "List volumes", flags, ArgumentCount.None, async call =>
        {
            if (cluster.Value)
            {
                await ClusterVolumeCommands.ListAsync(call.Session, list, call.Cancellation);
                return 0;
            }

            var volumes = await call.Session.Engine.VolumesAsync(call.Cancellation, list.Filters);
            await new ListFormat<VolumeView>(Fields, "{{.Driver}}\t{{.Name}}")
            {
                Raw = list.IsQuiet ? "name: {{.Name}}" : "name: {{.Name}}\ndriver: {{.Driver}}\n",
            }.WriteAsync(call.Session, list.Format(call.Session), volumes.OrderBy(volume => volume.Name, NaturalOrder.Instance));
            return 0;
        });
    }

    public static FieldList<VolumeView> Fields { get; } =
        new()
        {
            { "Name", "VOLUME NAME", volume => volume.Name },
            { "Driver", "DRIVER", volume => volume.Driver },
            { "Scope", "SCOPE", volume => volume.Scope },
            { "Mountpoint", "MOUNTPOINT", volume => volume.Mountpoint },
            { "Labels", "LABELS", volume => Labels.Text(volume.Labels) },
            { "Label", "", volume => Labels.Function(volume.Labels) },
            { "Links", "LINKS", volume => volume.UsageData?.RefCount.ToString() ?? "N/A" },
            { "Size", "SIZE", volume => volume.UsageData is { } usage ? HumanUnits.Size(usage.Size) : "N/A" },
            { "Availability", "AVAILABILITY", _ => "N/A" },
            { "Group", "GROUP", _ => "N/A" },
            { "Status", "STATUS", _ => "N/A" },
        };

    public static Command Inspect()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        return new Command("VOLUME [VOLUME...]", "Show everything about one or more volumes", flags, ArgumentCount.AtLeast(1), call =>
            InspectFormat.RunAsync(call, format.Value, volume =>
                Inspected.GetAsync<VolumeView>(call, $"/volumes/{ApiPath.Segment(volume)}")
            )
        );
    }

    public static Command Remove()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Do not fail if a volume does not exist, or if a service without tasks needs it");
        return new Command("VOLUME [VOLUME...]", "Remove one or more volumes", flags, ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(volume => RemoveAsync(call.Session, volume, force.Value, call.Cancellation))
        );
    }

    private static async Task RemoveAsync(Session session, string volume, bool force, CancellationToken cancellation)
    {
        if (session.IsDocker || !await ClusterVolumeCommands.TryRemoveAsync(session, volume, force, cancellation))
        {
            await session.Engine.RemoveVolumeAsync(volume, force, cancellation);
        }
    }

    public static Command PruneUnused()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Remove all unused volumes, not only anonymous ones");
        var filter = flags.Filter(null, "Remove only what matches, such as label=<label>");
        var force = flags.Switch("force", 'f', "Do not ask for confirmation");
        return new Command("", "Remove unused volumes", flags, ArgumentCount.None, call =>
            Prune.RunAsync(
                call,
                force.Value,
                all.Value
                    ? "This will remove all local volumes not used by at least one container."
                    : "This will remove anonymous local volumes not used by at least one container.",
                () => Prune.VolumesAsync(call, all.Value ? filter.Value.Append("all=true") : filter.Value)
            )
        );
    }
}
