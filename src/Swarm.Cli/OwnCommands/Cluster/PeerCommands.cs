using System.CommandLine;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Cluster;

/// <summary>`swarm peer ...`: manager addresses known to a node.</summary>
public static class PeerCommands
{
    public static Command Build(CliContext cli) => new("peer", "Manage the manager addresses known to a node") { Add(cli), List(cli) };

    private static Command Add(CliContext cli)
    {
        var address = new Argument<string>("HOST:PORT") { Description = "Current address of a manager of this node's swarm" };
        return cli.OnEngine(
            new Command("add", "Add the address of a manager, for nodes that lost contact because all addresses changed") { address },
            async (parsed, client, cancellation) =>
            {
                await client.MeetPeerAsync(parsed.GetRequiredValue(address), cancellation);
                await cli.Out.WriteLineAsync($"Connected to the manager at {parsed.GetRequiredValue(address)}.");
            }
        );
    }

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(new Command("ls", "List the managers known to this node") { format }, async (parsed, client, cancellation) =>
        {
            var table = new TextTable("NODE ID", "ADDRESS");
            foreach (var peer in (await client.InfoAsync(cancellation)).Swarm?.RemoteManagers ?? [])
            {
                table.Add(peer.NodeID, peer.Addr);
            }

            table.Write(cli.Out, parsed.GetValue(format));
        });
    }
}
