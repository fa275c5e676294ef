using System.Collections.Immutable;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Allocation.Networks;

/// <summary>The state of a network on one node.</summary>
/// <param name="Index">
/// The store index of the node's network table; <c>null</c> if the node has no table or does not respond.
/// </param>
/// <param name="Differences">Differences from the store, one line each.</param>
public sealed record NodeNetworkCheck(string NodeId, long? Index, ImmutableArray<string> Differences);

/// <summary>Compares the state of a network on every node with the store.</summary>
public sealed class NetworkCheck(IObjectStore store, INodeWorkClient client)
{
    /// <summary>Maximum number of differences listed per node. Further ones are only counted.</summary>
    internal const int MaxDifferences = 100;

    /// <summary>
    /// Checks all nodes that take part in the network, or should. Changes in progress may show up as differences.
    /// </summary>
    /// <exception cref="ControlException">404: the network does not exist.</exception>
    public async Task<IReadOnlyList<NodeNetworkCheck>> RunAsync(string idOrName, CancellationToken cancellation)
    {
        await store.ReadAsync(cancellation);
        using var tables = new NetworkTables(store);
        var snapshot = tables.Take();
        var network = snapshot.View.Network(idOrName);
        var expected = snapshot.ByNetwork.GetValueOrDefault(network.Id) ?? new NetworkTable { Network = network };
        var checks = await Task.WhenAll(snapshot.View.Nodes.Select(node => CheckAsync(node, network.Id, expected, cancellation)));
        return [.. checks.OfType<NodeNetworkCheck>()];
    }

    private async Task<NodeNetworkCheck?> CheckAsync(Node node, string networkId, NetworkTable expected, CancellationToken cancellation)
    {
        var takesPart = expected.Peers.ContainsKey(node.Id);
        NetworkState? state = null;
        try
        {
            await foreach (
                var one in client.NetworksAsync(
                    TaskExecs.AddressOf(node),
                    node.Id,
                    new NetworkStateRequest { NetworkIds = [networkId] },
                    cancellation
                )
            )
            {
                state = one;
            }
        }
        catch (RpcFault fault)
        {
            return takesPart ? new NodeNetworkCheck(node.Id, null, [$"no response: {fault.Message}"]) : null;
        }

        var table = state?.Table;
        if (table is null || !takesPart)
        {
            return (takesPart, table is null) switch
            {
                (false, true) => null,
                (false, false) => new NodeNetworkCheck(node.Id, table!.Index, ["the node still takes part in the network"]),
                _ => new NodeNetworkCheck(node.Id, null, ["the node does not take part in the network"]),
            };
        }

        List<string> differences = [.. Differences(expected, table), .. state!.Differences];
        return new NodeNetworkCheck(
            node.Id,
            table.Index,
            differences.Count <= MaxDifferences
                ? [.. differences]
                : [.. differences.Take(MaxDifferences), $"and {differences.Count - MaxDifferences} more"]
        );
    }

    internal static IEnumerable<string> Differences(NetworkTable expected, NetworkTable actual) =>
        [
            .. Codec.AreEqual(expected.Network, actual.Network) && expected.DataPathPort == actual.DataPathPort
                ? []
                : new[] { "the network settings differ" },
            .. expected.Keys?.Current == actual.Keys?.Current
                ? []
                : new[] { $"the node uses key {actual.Keys?.Current} instead of {expected.Keys?.Current}" },
            .. Differences("endpoint", expected.Endpoints, actual.Endpoints),
            .. Differences("service", expected.Services, actual.Services),
            .. Differences("peer", expected.Peers, actual.Peers),
        ];

    private static IEnumerable<string> Differences<T>(
        string kind,
        ImmutableSortedDictionary<string, T> expected,
        ImmutableSortedDictionary<string, T> actual
    )
        where T : class =>
        [
            .. expected.Where(one => !actual.ContainsKey(one.Key)).Select(one => $"{kind} {one.Key} is missing"),
            .. actual.Keys.Where(key => !expected.ContainsKey(key)).Select(key => $"{kind} {key} should not exist"),
            .. expected
                .Where(one => actual.TryGetValue(one.Key, out var other) && !Codec.AreEqual(one.Value, other))
                .Select(one => $"{kind} {one.Key} differs"),
        ];
}
