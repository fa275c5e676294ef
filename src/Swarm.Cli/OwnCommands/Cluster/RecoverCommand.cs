using System.CommandLine;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Command = System.CommandLine.Command;

namespace Swarm.Commands.Cluster;

/// <summary>`swarm recover`: equivalent to docker's `swarm init --force-new-cluster`.</summary>
internal static class RecoverCommand
{
    public static Command Build(Cli cli)
    {
        var listen = new Option<string?>("--listen-addr")
        {
            Description = "Address on which this node listens for other nodes (default: unchanged)",
            HelpName = "host:port",
        };
        var advertise = new Option<string?>("--advertise-addr")
        {
            Description = "Address advertised to other nodes (default: unchanged)",
            HelpName = "host:port",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show how recent this manager's state is" };
        const string description =
            "Rebuild the swarm from this manager after the others are lost; keeps services, networks, workers and the swarm's identity";
        return cli.OnEngine(new Command("recover", description) { listen, advertise, dryRun }, async (parsed, client, cancellation) =>
        {
            if (parsed.GetValue(dryRun))
            {
                var own = await client.DataAsync(node: "", isLocal: true, cancellation);
                await cli.Out.WriteLineAsync($"This manager's state has index {own.Index}, and {Describe(own.ChangedAt, cli.Time)}.");
                return;
            }

            var id = await client.InitSwarmAsync(
                new InitRequest
                {
                    ForceNewCluster = true,
                    ListenAddr = parsed.GetValue(listen),
                    AdvertiseAddr = parsed.GetValue(advertise),
                },
                cancellation
            );
            await cli.Out.WriteLineAsync(
                $"""
                Swarm recovered: this node ({id}) is now the only manager.

                Former managers rejoin as workers when they return. To remove those that will not: swarm node rm NODE
                To add managers: swarm join-token manager, or swarm node promote NODE
                """
            );
            if (await client.TryDataAsync(cancellation) is { } data)
            {
                await ReportAsync(cli, data);
            }
        });
    }

    private static string Describe(DateTimeOffset? change, TimeProvider time) =>
        change is { } at ? $"its last change is from {at:u} ({Units.Age(at, time).ToLowerInvariant()})" : "its age is unknown";

    private static async Task ReportAsync(Cli cli, DataList data)
    {
        await cli.Out.WriteLineAsync(
            $"The state is this manager's, and {Describe(data.RecoveredState, cli.Time)}. Later changes are lost."
        );
        await cli.Out.WriteLineAsync("Tasks that it does not know keep running, and `swarm doctor` names them.");
        foreach (var name in data.Stranded)
        {
            await cli.Error.WriteLineAsync(
                $"WARNING: only former managers have all of {name}. It is copied when they return, so keep their disks"
            );
        }
    }
}
