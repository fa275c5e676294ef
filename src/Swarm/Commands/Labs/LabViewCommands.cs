using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Swarm.Cli.OwnCommands;
using Swarm.Contracts.Values;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab` commands that show labs or enter their nodes.</summary>
internal static class LabViewCommands
{
    public static Command List(LabContext context) => context.Local(new Command("ls", "List labs"), (_, _) =>
        {
            var table = new TextTable("NAME", "MANAGERS", "WORKERS", "RUNNING", "CREATED");
            foreach (var name in Swarm.Lab.Lab.Names(context.Host))
            {
                var lab = Swarm.Lab.Lab.Open(context.Host, name);
                var record = lab.Record;
                table.Add(
                    name,
                    Count(record, LabRole.Manager),
                    Count(record, LabRole.Worker),
                    $"{lab.Running().Count}/{record.Nodes.Length}",
                    HumanUnits.Duration(context.Cli.Time.GetUtcNow() - record.Created) + " ago"
                );
            }

            table.Write(context.Cli.Out);
            return Task.FromResult(0);
        });

    public static Command Status(LabContext context) =>
        context.Local(
            new Command("status", "Show the state of a lab's nodes on this machine and in the cluster"),
            async (parsed, cancellation) =>
            {
                var lab = context.Open(parsed);
                var clusterView = await lab.ClusterViewAsync(cancellation);
                var isInside = lab.IsInside;
                string[] columns = ["NODE", "ROLE", "MACHINE", "DISK", "CLUSTER", "MANAGER", "DAEMON PID"];
                var table = new TextTable(isInside ? [.. columns, "ADDRESS"] : columns);
                foreach (var node in lab.Record.Nodes)
                {
                    // A node that joined again also has its previous record, which is down.
                    var view = clusterView.Where(v => v.Hostname == node.Name).MaxBy(v => v.State == "ready");
                    string[] cells =
                    [
                        node.Name,
                        node.Role.ToString().ToLowerInvariant(),
                        ConditionName(lab.Condition(node.Name)),
                        LabDiskCommands.StateName(lab.Disk(node.Name)),
                        view is null ? "-" : $"{view.State}/{view.Availability}",
                        view?.Manager ?? "",
                        lab.Condition(node.Name) is NodeCondition.Running or NodeCondition.Paused
                            ? node.Daemon!.Pid.ToString(CultureInfo.InvariantCulture)
                            : "-",
                    ];
                    table.Add(isInside ? [.. cells, lab.Address(node.Name).ToString()] : cells);
                }

                table.Write(context.Cli.Out);
                foreach (var port in isInside ? [] : lab.Record.Ports)
                {
                    var state =
                        lab.IsForwarding(port) ? ""
                        : lab.Record.Nodes.All(n => lab.Condition(n.Name) == NodeCondition.Off) ? " (after 'swarm lab start')"
                        : $" (not forwarded: use 'swarm lab publish {port}' again)";
                    await context.Cli.Out.WriteLineAsync($"\n{LabPortCommands.Describe(port)}{state}");
                }

                await context.Cli.Out.WriteLineAsync("\n" + string.Join('\n', LabOutsideCommands.Describe(lab)));
                foreach (var fault in LabNetworkCommands.Describe(lab.Record))
                {
                    await context.Cli.Out.WriteLineAsync("\n" + fault);
                }

                return 0;
            }
        );

    public static Command Endpoints(LabContext context)
    {
        var name = new Argument<string?>("NAME") { Arity = ArgumentArity.ZeroOrOne };
        var format = new Option<string>("--format") { DefaultValueFactory = _ => "table", Description = "Output format: table or json" };
        format.AcceptOnlyFromAmong("table", "json");
        return context.Local(new Command("endpoints", "List the API endpoint of each node") { name, format }, async (parsed, _) =>
        {
            var lab = Swarm.Lab.Lab.Open(context.Host, context.Choose(parsed, parsed.GetValue(name)));
            var endpoints = lab.Endpoints();
            if (parsed.GetValue(format) == "json")
            {
                await context.Cli.Out.WriteLineAsync(JsonSerializer.Serialize(endpoints, LabJson.Default.IReadOnlyListNodeEndpoint));
                return 0;
            }

            var table = new TextTable("NODE", "ROLE", "LAB ADDRESS", "DOCKER_HOST");
            foreach (var endpoint in endpoints)
            {
                table.Add(endpoint.Node, endpoint.Role, endpoint.Address, endpoint.DockerHost);
            }

            table.Write(context.Cli.Out);
            return 0;
        });
    }

    public static Command Use(LabContext context)
    {
        var target = new Argument<string?>("NODE")
        {
            Arity = ArgumentArity.ZeroOrOne,
            HelpName = "NODE|LAB|LAB/NODE",
            Description = "Node to connect to (default: the first running manager)",
        };
        return context.Local(
            new Command("use", "Print the DOCKER_HOST setting for a lab: eval \"$(swarm lab use)\"") { target },
            async (parsed, cancellation) =>
            {
                var (lab, node) = context.OpenNode(parsed, parsed.GetValue(target));
                node ??= lab.Running().FirstOrDefault() ?? throw new LabException($"lab {lab.Name} has no running nodes");
                var setting = "export DOCKER_HOST=" + lab.Paths(node).DockerHost;
                await lab.SelectAsync(cancellation);
                await context.Cli.Out.WriteLineAsync(setting);
                return 0;
            }
        );
    }

    public static Command Logs(LabContext context)
    {
        var node = new Argument<string>("NODE");
        var follow = new Option<bool>("--follow", "-f") { Description = "Follow log output" };
        var lines = new Option<int>("--tail", "-n")
        {
            DefaultValueFactory = _ => 100,
            Description = "Number of lines to show from the end of the log",
        };
        return context.Local(new Command("logs", "Show the daemon log of a node") { node, follow, lines }, async (parsed, _) =>
        {
            var log = context.Open(parsed).Paths(parsed.GetRequiredValue(node)).Log;
            if (parsed.GetValue(follow))
            {
                NodeShell.Replace(["/usr/bin/tail", "-n", parsed.GetValue(lines).ToString(CultureInfo.InvariantCulture), "-F", log]);
            }

            foreach (var line in LogFile.Tail(log, parsed.GetValue(lines)))
            {
                await context.Cli.Out.WriteLineAsync(line);
            }

            return 0;
        });
    }

    public static Command Shell(LabContext context, HashSet<Command> passThrough)
    {
        var node = new Argument<string>("NODE");
        var arguments = new Argument<string[]>("COMMAND")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Command to run (default: bash)",
        };
        var command = new Command("shell", "Run a command or shell with a node's network, host name and DOCKER_HOST") { node, arguments };
        passThrough.Add(command);
        return context.Local(command, (parsed, _) =>
        {
            var lab = context.Open(parsed);
            var name = parsed.GetRequiredValue(node);
            NodeShell.Enter(lab.Paths(name), name, parsed.GetValue(arguments) ?? []);
            return Task.FromResult(0);
        });
    }

    private static string Count(LabRecord record, LabRole role) =>
        record.Nodes.Count(n => n.Role == role).ToString(CultureInfo.InvariantCulture);

    private static string ConditionName(NodeCondition condition) =>
        condition switch
        {
            NodeCondition.DaemonDown => "daemon down",
            _ => condition.ToString().ToLowerInvariant(),
        };
}
