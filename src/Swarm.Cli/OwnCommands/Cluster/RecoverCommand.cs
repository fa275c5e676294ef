using System.CommandLine;
using Swarm.Api.Wire;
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
        const string description =
            "Rebuild the swarm from this manager after the others are lost; keeps services, networks, workers and the swarm's identity";
        return cli.OnEngine(new Command("recover", description) { listen, advertise }, async (parsed, client, cancellation) =>
        {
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
        });
    }
}
