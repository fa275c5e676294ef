using Microsoft.Extensions.Time.Testing;
using Swarm.Store.Replication;
using Swarm.Testing;
using Swarm.Testing.Consensus;

namespace Swarm.Manager.Tests;

/// <summary>Two replicas in virtual time, which have no quorum while they are cut off from each other.</summary>
internal sealed class StorePair : IAsyncDisposable
{
    private readonly MemoryCluster _cluster;
    private readonly ReplicatedStore _other;

    private StorePair()
    {
        _cluster = new(Time, new Random(1), new());
        (Store, _other) = (Create("m1"), Create("m2"));
    }

    internal FakeTimeProvider Time { get; } = new();

    internal ReplicatedStore Store { get; }

    internal static async Task<StorePair> StartAsync()
    {
        var pair = new StorePair();
        await pair.Store.StartAsync(default);
        await pair._other.StartAsync(default);
        await pair.UntilAsync("m1 leads", () => pair.Store.Leadership.IsLeader);
        await pair.RunAsync(pair.Store.Consensus.AddMemberAsync("m2", default));
        return pair;
    }

    internal Task LoseQuorumAsync()
    {
        _cluster.Cut("m1", "m2");
        return UntilAsync("m1 steps down", () => !Store.Leadership.IsLeader);
    }

    internal void Heal() => _cluster.Heal();

    internal Task UntilAsync(string what, Func<bool> holds) =>
        Eventually.HoldsAsync(what, holds, () => Time.Advance(TimeSpan.FromMilliseconds(100)));

    internal async Task RunAsync(Task call)
    {
        await UntilAsync("the call returns", () => call.IsCompleted);
        await call;
    }

    public async ValueTask DisposeAsync()
    {
        await Store.DisposeAsync();
        await _other.DisposeAsync();
        _cluster.Dispose();
    }

    private ReplicatedStore Create(string id)
    {
        var store = new ReplicatedStore(id, state => _cluster.CreateNode(id, state, id == "m1"), _cluster.TransportOf(id), Time);
        _cluster.Attach(id, store);
        return store;
    }
}
