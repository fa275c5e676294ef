using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Nodes;

/// <summary>`swarm node data`.</summary>
internal static class NodeDataCommand
{
    private const string Table = "{{.Node}}\t{{.Kind}}\t{{.Name}}\t{{.NeededBy}}\t{{.Backup}}\t{{.Remains}}";

    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        return new Command(
            "[self|NODE]",
            "Show the data on a node, and what would remain if it died now",
            flags,
            ArgumentCount.Between(0, 1),
            async call =>
            {
                var node = await NodeCommands.IdAsync(call, call.Arguments is [var name] ? name : "");
                var list = await call.Session.Engine.DataAsync(node, isLocal: false, call.Cancellation);
                await new ListFormat<DataEntry>(Fields(call.Session.Time), Table).WriteAsync(call.Session, format.Value, list.Data);
                return 0;
            }
        );
    }

    private static FieldList<DataEntry> Fields(TimeProvider time) =>
        new()
        {
            { "Node", "NODE", entry => entry.Node },
            { "Kind", "KIND", entry => entry.Kind },
            { "Name", "NAME", entry => entry.Name },
            { "NeededBy", "NEEDED BY", entry => entry.UsersText() },
            { "Backup", "BACKUP", entry => entry.BackedUpAt is { } at ? Units.Age(at, time) : "never" },
            { "Remains", "WITHOUT THE NODE", entry => entry.RemainsText(at => Units.Age(at, time).ToLowerInvariant()) },
        };
}
