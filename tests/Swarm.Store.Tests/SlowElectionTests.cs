using System.Diagnostics;
using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>A request must not say that too few managers are online while they are only electing a leader.</summary>
public sealed class SlowElectionTests
{
    [Fact(Explicit = true)]
    public async Task Read_waits_as_long_as_a_write_while_a_majority_responds()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a", options => options with { Ticks = () => new(20, 1) });
        await cluster.GrowAsync("b", "c");
        var reader = cluster["b"];
        cluster.Network.Intercept = (_, _, request) => (RaftKind)request.Span[0] == RaftKind.PreVote ? request : null;
        await cluster.Until(() => cluster.Up.Values.All(store => !store.Leadership.IsLeader) && reader.Consensus.HearsMajority);

        var started = Stopwatch.GetTimestamp();
        await Assert.ThrowsAsync<NoLeaderException>(() => reader.ReadAsync(default).AsTask());
        Assert.InRange(Stopwatch.GetElapsedTime(started), ReplicatedStore.LeaderTimeout, TimeSpan.MaxValue);

        cluster.Isolate("b");
        await cluster.Until(() => !reader.Consensus.HearsMajority);
    }

    [Fact]
    public async Task Requests_outlast_an_election_that_the_ticks_have_lengthened()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a", options => options with { Ticks = () => new(100, 1) });
        IConsensus consensus = cluster.Raft("a");
        var longestElectionTimeout = TimeSpan.FromSeconds(6);
        await cluster.Until(() => consensus.WithElection(TimeSpan.Zero) > longestElectionTimeout);
    }
}
