using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Cli.Services;

namespace Swarm.Cli.Nodes;

/// <summary>`docker node`.</summary>
internal static class NodeCommands
{
    /// <summary>Refers to the node that the client is connected to.</summary>
    private const string Self = "self";

    public static Command List()
    {
        var flags = new FlagSet();
        var list = new ListFlags(flags, "nodesFormat");
        return new Command("", "List the nodes of the cluster", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var nodes = await session.Engine.NodesAsync(call.Cancellation, list.Filters);
            var self = list.IsQuiet || nodes.Count == 0 ? "" : (await session.Engine.InfoAsync(call.Cancellation)).Swarm?.NodeID;
            const string table =
                    "{{.ID}} {{if .Self}}*{{else}} {{end}}"
                    + "\t{{.Hostname}}\t{{.Status}}\t{{.Availability}}\t{{.ManagerStatus}}\t{{.EngineVersion}}",
                raw =
                    "node_id: {{.ID}}\nhostname: {{.Hostname}}\nstatus: {{.Status}}\navailability: {{.Availability}}\n"
                    + "manager_status: {{.ManagerStatus}}\n";
            await new ListFormat<Node>(Fields(self), table) { Raw = list.IsQuiet ? "node_id: {{.ID}}" : raw }.WriteAsync(
                session,
                list.Format(session),
                nodes.OrderBy(node => node.Description?.Hostname, NaturalOrder.Instance)
            );
            NodeWarnings.Write(session, list.Format(session), list.IsQuiet ? [] : nodes);
            return 0;
        });
    }

    public static Command Inspect()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        var pretty = flags.Switch("pretty", null, "Print the most important fields for people");
        return new Command("self|NODE [NODE...]", "Show everything about one or more nodes", flags, ArgumentCount.AtLeast(1), async call =>
        {
            if (pretty.Value && format.IsSet)
            {
                throw new CommandException("--format is incompatible with human friendly format");
            }

            return pretty.Value
                ? await call.ForEachAsync(async name =>
                    NodeText.Describe(
                        await call.Session.Engine.NodeWithReservedAsync(await IdAsync(call, name), call.Cancellation),
                        call.Session.Time.LocalTimeZone
                    )
                )
                : await InspectFormat.RunAsync(call, format.Value, async name =>
                    await Inspected.GetAsync<Node>(call, $"/nodes/{ApiPath.Segment(await IdAsync(call, name))}")
                );
        });
    }

    public static Command Remove()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Remove the node although it is not down, or has the last copy of data");
        var dryRun = new DryRunFlag(flags);
        return new Command("NODE [NODE...]", "Remove one or more nodes from the cluster", flags, ArgumentCount.AtLeast(1), call =>
        {
            if (dryRun.IsOn)
            {
                var removals = call.Arguments.Select(name => new TriedNodeRemoval(name, force.Value));
                return DryRunFlag.ShowAsync(call, new DryRunRequest { RemoveNodes = [.. removals] });
            }

            return call.ForEachAsync(name => call.Session.Engine.RemoveNodeAsync(name, force.Value, call.Session.Warn, call.Cancellation));
        });
    }

    public static Command Update()
    {
        var flags = new FlagSet();
        var availability = flags.Text("availability", null, "Whether the node gets tasks: active, pause or drain");
        var added = flags.List("label-add", null, "Add or replace a label of the node, as KEY=VALUE");
        var removed = flags.List("label-rm", null, "Remove a label of the node");
        var role = flags.Text("role", null, "Role of the node: worker or manager");
        var wait = flags.Switch("wait", null, "With --availability drain: wait until the node's tasks run elsewhere");
        var dryRun = new DryRunFlag(flags);
        return new Command("NODE", "Change a node", flags, ArgumentCount.Exactly(1), async call =>
        {
            if (wait.Value && !availability.Value.Equals("drain", StringComparison.OrdinalIgnoreCase))
            {
                throw new CommandException("--wait needs --availability drain");
            }

            if (dryRun.IsOn)
            {
                var found = await FindAsync(call);
                return await DryRunFlag.ShowAsync(call, new DryRunRequest { UpdateNodes = [new(found.ID, Changed(found.Spec!))] });
            }

            DrainWait? drain = null;
            if (wait.Value)
            {
                drain = new DrainWait(call.Session, (await FindAsync(call)).ID);
                await drain.BeginAsync(call.Cancellation);
            }

            await ChangeAsync(call, call.Arguments[0], Changed);
            if (drain is not null)
            {
                await drain.RunAsync(call.Cancellation);
            }

            await call.Session.Out.WriteLineAsync(call.Arguments[0]);
            return 0;
        });

        static async Task<Node> FindAsync(Invocation call) =>
            await call.Session.Engine.NodeAsync(await IdAsync(call, call.Arguments[0]), call.Cancellation);

        NodeSpec Changed(NodeSpec spec)
        {
            if (removed.Value.FirstOrDefault(label => spec.Labels?.ContainsKey(label) != true) is { } missing)
            {
                throw new CommandException($"key {missing} doesn't exist in node's labels");
            }

            return spec with
            {
                Availability = availability.IsSet ? availability.Value : spec.Availability,
                Role = role.IsSet ? role.Value : spec.Role,
                Labels = SpecParts.Merge(SpecParts.Without(spec.Labels, removed.Value), added.Value),
            };
        }
    }

    public static Command Promote() => ChangeRole("Make one or more nodes managers", "manager", "promoted to a manager in the swarm");

    public static Command Demote() => ChangeRole("Make one or more managers workers", "worker", "demoted in the swarm");

    public static Command Tasks()
    {
        var flags = new FlagSet();
        var show = new TaskFlags(flags);
        return new Command(
            "[NODE...]",
            "List the tasks on one or more nodes, by default on this one",
            flags,
            ArgumentCount.AtLeast(0),
            async call =>
            {
                var ids = new List<KeyValuePair<string, string>>();
                var named = call.Arguments.Count > 0 ? call : call with { Arguments = [Self] };
                var status = await named.ForEachAsync(async name =>
                {
                    ids.Add(
                        KeyValuePair.Create("node", (await call.Session.Engine.NodeAsync(await IdAsync(call, name), call.Cancellation)).ID)
                    );
                    return null;
                });
                if (ids.Count > 0)
                {
                    await show.WriteAsync(call, await show.FindAsync(call, ids));
                }

                return status;
            }
        );
    }

    private static Command ChangeRole(string summary, string role, string done)
    {
        var flags = new FlagSet();
        var force =
            role == "worker" ? flags.Switch("force", 'f', "Do not first copy the images and sent files that only this manager has") : null;
        return new("NODE [NODE...]", summary, flags, ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(async name =>
                await ChangeAsync(call, name, spec => spec with { Role = role }, force?.Value == true)
                    ? $"{(role == "worker" ? "Manager" : "Node")} {name} {done}."
                    : $"Node {(await call.Session.Engine.NodeAsync(name, call.Cancellation)).ID} is already a {role}."
            )
        );
    }

    private static async Task<bool> ChangeAsync(Invocation call, string name, Func<NodeSpec, NodeSpec> change, bool force = false) =>
        await call.Session.Engine.ChangeNodeAsync(await IdAsync(call, name), change, call.Cancellation, force);

    internal static async Task<string> IdAsync(Invocation call, string name) =>
        name == Self && (await call.Session.Engine.InfoAsync(call.Cancellation)).Swarm?.NodeID is { Length: > 0 } id ? id : name;

    private static FieldList<Node> Fields(string? self) =>
        new()
        {
            { "ID", "ID", node => node.ID },
            { "Self", "", node => node.ID == self },
            { "Hostname", "HOSTNAME", node => node.Description?.Hostname ?? "" },
            { "Status", "STATUS", node => NodeText.Capitalize(node.Status?.State) },
            { "Availability", "AVAILABILITY", node => NodeText.Capitalize(node.Spec?.Availability) },
            {
                "ManagerStatus",
                "MANAGER STATUS",
                node =>
                    node.ManagerStatus is { } manager
                        ? manager.Leader == true
                            ? "Leader"
                            : NodeText.Capitalize(manager.Reachability)
                        : ""
            },
            { "EngineVersion", "ENGINE VERSION", node => node.Description?.Engine?.EngineVersion ?? "" },
            { "TLSStatus", "TLS STATUS", node => node.Description?.TLSInfo is null ? "Unknown" : "Ready" },
        };
}
