using System.CommandLine;
using Swarm.Cli.Output;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Services;

/// <summary>`swarm rebalance SERVICE`.</summary>
public static class RebalanceCommand
{
    public static Command Build(CliContext cli)
    {
        var name = new Argument<string>("SERVICE");
        var budget = new Option<int?>("--budget")
        {
            Description = "Maximum number of tasks to move (default: unlimited)",
            HelpName = "tasks",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the planned moves without executing them" };
        var volumes = new Option<bool>("--volumes") { Description = "Also move tasks that have volumes to themselves, with their data" };
        var command = new Command("rebalance", "Spread a service's tasks evenly over the nodes, or make room for one that waits")
        {
            name,
            budget,
            dryRun,
            volumes,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var result = await client.RebalanceServiceAsync(
                parsed.GetRequiredValue(name),
                parsed.GetValue(budget),
                parsed.GetValue(dryRun),
                parsed.GetValue(volumes),
                cancellation
            );
            if (result.Moves.Count == 0)
            {
                var bound = await client.RebalanceServiceAsync(
                    parsed.GetRequiredValue(name),
                    budget: 1,
                    dryRun: true,
                    withVolumes: true,
                    cancellation
                );
                await cli.Out.WriteLineAsync(
                    bound.Moves.Count == 0
                        ? "already balanced: no tasks to move"
                        : "no tasks to move: they stay with their volumes, unless you add --volumes"
                );
                return;
            }

            var nodes = (await client.NodesAsync(cancellation)).ToDictionary(
                node => node.ID,
                node => node.Description?.Hostname ?? node.ID
            );
            var table = new TextTable("SLOT", "TASK", "FROM", "TO");
            foreach (var move in result.Moves)
            {
                table.Add(
                    move.ServiceName is { } service ? $"{service}.{move.Slot}" : $"{move.Slot}",
                    Units.ShortId(move.TaskID),
                    nodes.GetValueOrDefault(move.From, move.From),
                    move.Waits ? "(waits)" : nodes.GetValueOrDefault(move.To, move.To)
                );
            }

            table.Write(cli.Out);
            foreach (var warning in result.Warnings ?? [])
            {
                await cli.Error.WriteLineAsync($"WARNING: {warning}");
            }
        });
    }
}
