using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Rpc.Dispatch;

/// <summary>The difference between two versions of a network's table.</summary>
[MessagePackObject]
public sealed record NetworkChange
{
    [Key(0)]
    public string NetworkId { get; init; } = "";

    /// <summary>The index of the resulting table.</summary>
    [Key(1)]
    public long Index { get; init; }

    /// <summary>
    /// The network itself. Included only in a first table, which contains nothing but the entries of this change.
    /// </summary>
    [Key(2)]
    public Network? Network { get; init; }

    [Key(3)]
    public ImmutableSortedDictionary<string, NetworkEndpoint> Endpoints { get; init; } = Empty<NetworkEndpoint>();

    [Key(4)]
    public ImmutableArray<string> RemovedEndpoints { get; init; } = [];

    [Key(5)]
    public ImmutableSortedDictionary<string, NetworkService> Services { get; init; } = Empty<NetworkService>();

    [Key(6)]
    public ImmutableArray<string> RemovedServices { get; init; } = [];

    [Key(7)]
    public ImmutableSortedDictionary<string, NetworkPeer> Peers { get; init; } = Empty<NetworkPeer>();

    [Key(8)]
    public ImmutableArray<string> RemovedPeers { get; init; } = [];

    /// <inheritdoc cref="NetworkTable.DataPathPort"/>
    [Key(9)]
    public int DataPathPort { get; init; } = new NetworkTable().DataPathPort;

    /// <summary>
    /// The keys, or <c>null</c> if they have not changed. In a first table, <c>null</c> means that there are none.
    /// </summary>
    [Key(10)]
    public NetworkKeys? Keys { get; init; }

    /// <param name="before">The receiver's table, or <c>null</c> if it has none.</param>
    public static NetworkChange Between(NetworkTable? before, NetworkTable after)
    {
        // Only a first table can say that there are no keys.
        var losesKeys = before?.Keys is not null && after.Keys is null;
        return From(losesKeys ? null : before, after);
    }

    private static NetworkChange From(NetworkTable? before, NetworkTable after) =>
        new()
        {
            NetworkId = after.Network.Id,
            Index = after.Index,
            Network = before is null ? after.Network : null,
            DataPathPort = after.DataPathPort,
            Keys = ReferenceEquals(before?.Keys, after.Keys) ? null : after.Keys,
            Endpoints = Changed(before?.Endpoints, after.Endpoints),
            RemovedEndpoints = Removed(before?.Endpoints, after.Endpoints),
            Services = Changed(before?.Services, after.Services),
            RemovedServices = Removed(before?.Services, after.Services),
            Peers = Changed(before?.Peers, after.Peers),
            RemovedPeers = Removed(before?.Peers, after.Peers),
        };

    /// <param name="before">The table after the previous changes. Not needed for a first table.</param>
    /// <exception cref="InvalidDataException">The change requires a previous table.</exception>
    public NetworkTable ApplyTo(NetworkTable? before)
    {
        var table = Network is { } network
            ? new NetworkTable { Network = network }
            : before ?? throw new InvalidDataException($"received a change of network {NetworkId} before its first table");
        return table with
        {
            Index = Index,
            DataPathPort = DataPathPort,
            Keys = Keys ?? table.Keys,
            Endpoints = table.Endpoints.RemoveRange(RemovedEndpoints).SetItems(Endpoints),
            Services = table.Services.RemoveRange(RemovedServices).SetItems(Services),
            Peers = table.Peers.RemoveRange(RemovedPeers).SetItems(Peers),
        };
    }

    /// <summary>
    /// Returns the changed entries. Compares references, because unchanged entries keep their instances.
    /// </summary>
    private static ImmutableSortedDictionary<string, T> Changed<T>(
        ImmutableSortedDictionary<string, T>? before,
        ImmutableSortedDictionary<string, T> after
    )
        where T : class =>
        before is null || before.IsEmpty ? after
        : ReferenceEquals(before, after) ? Empty<T>()
        : Empty<T>().AddRange(after.Where(pair => !before.TryGetValue(pair.Key, out var old) || !ReferenceEquals(old, pair.Value)));

    private static ImmutableArray<string> Removed<T>(
        ImmutableSortedDictionary<string, T>? before,
        ImmutableSortedDictionary<string, T> after
    ) => before is null || ReferenceEquals(before, after) ? [] : [.. before.Keys.Where(key => !after.ContainsKey(key))];

    private static ImmutableSortedDictionary<string, T> Empty<T>() =>
        ImmutableSortedDictionary<string, T>.Empty.WithComparers(StringComparer.Ordinal);
}
