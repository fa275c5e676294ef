using System.CommandLine;
using System.Text.Json;
using Swarm.Cli.OwnCommands;
using Swarm.Contracts.Values;
using Swarm.Lab;
using Swarm.Lab.Members;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab` commands that show labs or enter their nodes.</summary>
internal static class LabViewCommands
{
    /// <summary>What `use` accepts.</summary>
    public const string Target = "NODE|LAB|LAB/NODE";

    public static Command List(LabContext context)
    {
        var format = TextTable.FormatOption();
        return context.Local(new Command("ls", "List labs") { format }, async (parsed, cancellation) =>
        {
            var table = new TextTable("NAME", "MANAGERS", "WORKERS", "RUNNING", "CREATED");
            var names = Swarm.Lab.Lab.Names(context.Host).Where(name => (context.Named(parsed) ?? name) == name);
            foreach (var row in (await Task.WhenAll(names.Select(name => RowOfAsync(context, name, cancellation)))).OfType<string[]>())
            {
                table.Add(row);
            }

            table.Write(context.Cli.Out, parsed.GetValue(format));
            return 0;
        });
    }

    public static Command Status(LabContext context)
    {
        var name = new Argument<string?>("NAME") { Arity = ArgumentArity.ZeroOrOne };
        var format = TextTable.FormatOption();
        return context.Local(
            new Command("status", "Show the state of a lab's nodes on this machine and in the cluster") { name, format },
            async (parsed, cancellation) =>
            {
                var lab = context.OpenNamed(parsed, parsed.GetValue(name));
                var (survey, isInside) = (await lab.SurveyAsync(cancellation), lab.IsInside);
                var isUsual = TextTable.IsUsual(parsed.GetValue(format));
                TableOf(lab, survey, hasAddresses: isInside || !isUsual).Write(context.Cli.Out, parsed.GetValue(format));
                if (!isUsual)
                {
                    return 0;
                }

                foreach (var remark in survey.Remarks())
                {
                    await context.Cli.Out.WriteLineAsync("\n" + remark);
                }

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
    }

    public static Command Endpoints(LabContext context)
    {
        var name = new Argument<string?>("NAME") { Arity = ArgumentArity.ZeroOrOne };
        var format = TextTable.FormatOption();
        return context.Local(
            new Command("endpoints", "List the API endpoint of each node") { name, format },
            async (parsed, cancellation) =>
            {
                var lab = context.OpenNamed(parsed, parsed.GetValue(name));
                var survey = await lab.AskDaemonsAsync(NodeAnswer.Glance, cancellation);
                IReadOnlyList<NodeEndpoint> endpoints =
                [
                    .. lab.Endpoints().Select(one => one with { Role = RoleName(survey.RoleOf(one.Node)) }),
                ];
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

                table.Write(context.Cli.Out, parsed.GetValue(format));
                return 0;
            }
        );
    }

    public static Command Use(LabContext context)
    {
        var target = new Argument<string?>("NODE")
        {
            Arity = ArgumentArity.ZeroOrOne,
            HelpName = Target,
            Description = "Node to connect to (default: the first running manager)",
        };
        return context.Local(
            new Command("use", "Print the DOCKER_HOST setting for a lab: eval \"$(swarm lab use)\"") { target },
            async (parsed, cancellation) =>
            {
                var (lab, node) = context.OpenNode(parsed, parsed.GetValue(target));
                node ??= NodeAnswer.Best((await lab.AskDaemonsAsync(NodeAnswer.Glance, cancellation)).Answers)?.Name;
                node ??= lab.Running().FirstOrDefault() ?? throw new LabException($"lab {lab.Name} has no running nodes");
                var setting = "export DOCKER_HOST=" + lab.Paths(node).DockerHost;
                await lab.SelectAsync(cancellation);
                await context.Cli.Out.WriteLineAsync(setting);
                return 0;
            }
        );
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
            var words = parsed.GetValue(arguments) ?? [];
            context.Open(parsed).EnterShell(parsed.GetRequiredValue(node), words is ["--", .. var rest] ? rest : words);
            return Task.FromResult(0);
        });
    }

    public static string RoleName(LabRole? role) => role?.ToString().ToLowerInvariant() ?? "-";

    /// <summary>Returns <c>null</c> for a lab that another command has just taken down.</summary>
    private static async Task<string[]?> RowOfAsync(LabContext context, string name, CancellationToken cancellation)
    {
        try
        {
            var lab = Swarm.Lab.Lab.Open(context.Host, name);
            var survey = await lab.AskDaemonsAsync(NodeAnswer.Glance, cancellation);
            var roles = survey.Answers.Select(answer => survey.RoleOf(answer.Name)).ToList();
            var age = HumanUnits.Duration(context.Cli.Time.GetUtcNow() - survey.Lab.Created) + " ago";
            return [name, Count(LabRole.Manager), Count(LabRole.Worker), $"{lab.Running().Count}/{roles.Count}", age];

            string Count(LabRole role) => survey.Answers.All(answer => answer.Swarm is null) ? "-" : $"{roles.Count(one => one == role)}";
        }
        catch (LabException) when (!Swarm.Lab.Lab.Names(context.Host).Contains(name))
        {
            return null;
        }
    }

    private static TextTable TableOf(Swarm.Lab.Lab lab, LabSurvey survey, bool hasAddresses)
    {
        string[] titles = ["NODE", "ROLE", "MACHINE", "DISK", "CLUSTER", "MANAGER", "DAEMON PID", "ADDRESS"];
        var columns = hasAddresses ? .. : ..^1;
        var table = new TextTable(titles[columns]);
        foreach (var node in survey.Lab.Nodes)
        {
            var condition = lab.Condition(node.Name);
            string[] cells =
            [
                node.Name,
                RoleName(survey.RoleOf(node.Name)),
                ConditionName(condition),
                LabDiskCommands.StateName(lab.Disk(node.Name)),
                survey.StandingOf(node.Name),
                survey.MemberOf(node.Name) is { } member ? NodeViews.Of(member).Manager : "",
                condition is NodeCondition.Running or NodeCondition.Paused ? $"{node.Daemon?.Pid}" : "-",
                lab.Address(node.Name).ToString(),
            ];
            table.Add(cells[columns]);
        }

        return table;
    }

    private static string ConditionName(NodeCondition condition) =>
        condition switch
        {
            NodeCondition.DaemonDown => "daemon down",
            _ => condition.ToString().ToLowerInvariant(),
        };
}
