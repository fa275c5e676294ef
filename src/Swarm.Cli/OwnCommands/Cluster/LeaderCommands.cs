using System.CommandLine;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Cluster;

/// <summary>`swarm leader transfer`.</summary>
public static class LeaderCommands
{
    public static Command Build(CliContext cli) => new("leader", "Manage the leader of the managers") { Transfer(cli) };

    private static Command Transfer(CliContext cli)
    {
        var name = new Argument<string?>("NODE")
        {
            Description = "Manager to become the leader (default: any)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return cli.OnEngine(
            new Command("transfer", "Transfer leadership to another manager") { name },
            async (parsed, client, cancellation) =>
            {
                var wanted = parsed.GetValue(name) is { } text ? (await client.NodeAsync(text, cancellation)).ID : "";
                var leader = await client.TransferLeadershipAsync(wanted, cancellation);
                var host = (await client.NodeAsync(leader, cancellation)).Description?.Hostname;
                await cli.Out.WriteLineAsync($"Node {leader} ({host}) is now the leader.");
            }
        );
    }
}
