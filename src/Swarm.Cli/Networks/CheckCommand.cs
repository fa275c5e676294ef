using Swarm.Api.Client;
using Swarm.Cli.Output;

namespace Swarm.Cli.Networks;

/// <summary>`swarm network check`: compares each node's part of an overlay network with the cluster's store.</summary>
internal static class CheckCommand
{
    public static Command Create() =>
        new("NETWORK", "Compare each node's part of a network with the store", new FlagSet(), ArgumentCount.Exactly(1), async call =>
        {
            var engine = call.Session.Engine;
            var results = await engine.CheckNetworkAsync(call.Arguments[0], call.Cancellation);
            var nodes = (await engine.NodesAsync(call.Cancellation)).ToDictionary(
                node => node.ID,
                node => node.Description?.Hostname ?? node.ID
            );
            var rows = results.SelectMany(result =>
                result
                    .Differences.DefaultIfEmpty("none")
                    .Select(difference =>
                        (Node: nodes.GetValueOrDefault(result.NodeID, result.NodeID), result.Index, Difference: difference)
                    )
            );
            var fields = new FieldList<(string Node, long? Index, string Difference)>
            {
                { "Node", "NODE", row => row.Node },
                { "Index", "INDEX", row => row.Index?.ToString() ?? "-" },
                { "Difference", "DIFFERENCE", row => row.Difference },
            };
            await new ListFormat<(string Node, long? Index, string Difference)>(
                fields,
                "{{.Node}}\t{{.Index}}\t{{.Difference}}"
            ).WriteAsync(call.Session, "", rows);
            var count = results.Sum(result => result.Differences.Count);
            return count == 0
                ? 0
                : throw new CommandException(
                    $"{Plural.Of(count, "difference")} on {results.Count(result => result.Differences.Count > 0)} "
                        + $"of {Plural.Of(results.Count, "node")}"
                );
        });
}
