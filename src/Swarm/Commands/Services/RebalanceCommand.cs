using System.CommandLine;
using Swarm.Cli.Output;
using Swarm.Commands.Text;

namespace Swarm.Commands.Services;

/// <summary>`swarm rebalance SERVICE`.</summary>
internal static class RebalanceCommand
{
    public static Command Build(Cli cli)
    {
        var name = new Argument<string>("SERVICE");
        var budget = new Option<int?>("--budget")
        {
            Description = "Maximum number of tasks to move (default: unlimited)",
            HelpName = "tasks",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the planned moves without executing them" };
        var command = new Command("rebalance", "Spread a service's tasks evenly over the nodes, starting each replacement first")
        {
            name,
            budget,
            dryRun,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var result = await client.RebalanceServiceAsync(
                parsed.GetRequiredValue(name),
                parsed.GetValue(budget),
                parsed.GetValue(dryRun),
                cancellation
            );
            if (result.Moves.Count == 0)
            {
                await cli.Out.WriteLineAsync("already balanced: no tasks to move");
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
                    move.Slot.ToString(),
                    Units.ShortId(move.TaskID),
                    nodes.GetValueOrDefault(move.From, move.From),
                    nodes.GetValueOrDefault(move.To, move.To)
                );
            }

            table.Write(cli.Out);
        });
    }
}
