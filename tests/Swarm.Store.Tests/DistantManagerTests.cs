using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>Tests managers that are far apart: round trips with jitter, and 2 % packet loss.</summary>
public sealed class DistantManagerTests
{
    // Guard: RaftConsensus.MeasureAsync. Without it, no leader is elected for round trips of 160 ms and more.
    // The seed for 20 ms loses single packets. Two losses in one round take longer than the timeout, and then an election is due.
    [Theory(Explicit = true)]
    [InlineData(0.1, 1)]
    [InlineData(20, 400)]
    [InlineData(160, 3)]
    [InlineData(300, 4)]
    [InlineData(500, 5)]
    public async Task Distant_managers_elect_a_stable_leader(double roundTrip, int seed)
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        cluster.Network.Latency = new Latency(TimeSpan.FromMilliseconds(roundTrip), new Random(seed));
        var measured = TimeSpan.FromMilliseconds(roundTrip < 1 ? 0 : roundTrip * 0.8); // a fast machine may need less than 0.1 ms
        await cluster.Until(() => cluster.Up.Keys.All(id => cluster.Raft(id).RoundTrip > measured));
        var first = await cluster.LeaderAsync();
        cluster.Isolate(first);
        var next = await cluster.LeaderAsync(first);
        var term = cluster[next].Leadership.Term;
        for (var write = 0; write < 5; write++)
        {
            await ConsensusContractTests.CommitAsync(cluster, next, $"write {write}");
        }

        Assert.Equal(term, cluster[next].Leadership.Term);
    }

    // Guard: the first condition in CoreLog.ReadAsync. Without it, a manager 300 ms away applies entries 5 s late.
    [Fact(Explicit = true)]
    public async Task A_delayed_round_carries_everything_committed_since()
    {
        await using var fixture = new LogFixture("self");
        var first = await fixture.LeadAsync(1);
        for (var i = 0; i < 4; i++)
        {
            await fixture.AppendAsLeaderAsync(1);
        }

        var committed = await fixture.CommitAsync(first + 3);
        var entries = new EntryCounter();
        Assert.Equal(4, await fixture.CoreView.ReadAsync(entries, first, first + 1));
        Assert.Equal(1, await fixture.CoreView.ReadAsync(entries, committed, first));
        Assert.Equal(0, await fixture.CoreView.ReadAsync(entries, committed + 1, committed));
        Assert.Equal(1, await fixture.CoreView.ReadAsync(entries, committed + 1, committed + 1));
    }

    [Fact(Explicit = true)]
    public void Managers_close_to_each_other_use_the_configured_timeouts()
    {
        var options = new RaftOptions
        {
            Directory = "unused",
            NodeId = "self",
            DataKeys = TestKeys.One,
        };
        var limits = new RaftLimits(options);
        Assert.False(limits.Update(TimeSpan.FromMilliseconds(0.1), RaftTicks.Default));
        Assert.False(limits.Update(TimeSpan.FromMilliseconds(50), RaftTicks.Default));
        Assert.Same(options, limits.Current);
    }

    [Fact(Explicit = true)]
    public void Timeouts_grow_with_the_distance_of_the_farthest_manager_and_shrink_again()
    {
        var options = new RaftOptions
        {
            Directory = "unused",
            NodeId = "self",
            DataKeys = TestKeys.One,
        };
        var limits = new RaftLimits(options);
        Assert.True(limits.Update(TimeSpan.FromMilliseconds(500), RaftTicks.Default));
        Assert.Equal(
            (3000, 6000, 1500, 750, 3000),
            (
                limits.Current.LowerElectionTimeout.TotalMilliseconds,
                limits.Current.UpperElectionTimeout.TotalMilliseconds,
                limits.Current.VoteTimeout.TotalMilliseconds,
                limits.Current.ProbeTimeout.TotalMilliseconds,
                limits.Current.AppendTimeout.TotalMilliseconds
            )
        );
        Assert.False(limits.Update(TimeSpan.FromMilliseconds(550), RaftTicks.Default));
        Assert.True(limits.Update(TimeSpan.FromMinutes(1), RaftTicks.Default));
        Assert.Equal(6000, limits.Current.LowerElectionTimeout.TotalMilliseconds);
        Assert.True(limits.Update(TimeSpan.FromMilliseconds(1), RaftTicks.Default));
        Assert.Equal(
            (options.LowerElectionTimeout, options.MaxAppendBytes),
            (limits.Current.LowerElectionTimeout, limits.Current.MaxAppendBytes)
        );
    }

    /// <summary>
    /// Each case: election tick, heartbeat tick, and the resulting values of a 300 ms election timeout and a 75 ms
    /// heartbeat.
    /// </summary>
    [Theory(Explicit = true)]
    [InlineData(10, 1, 300, 75)]
    [InlineData(3, 1, 300, 75)]
    [InlineData(20, 2, 600, 150)]
    [InlineData(20, 10, 600, 150)]
    [InlineData(100_000, 1, 30_000, 75)]
    public void The_cluster_s_ticks_lengthen_the_timeouts(uint election, uint heartbeat, int timeout, int heartbeatPeriod)
    {
        var limits = new RaftLimits(
            new RaftOptions
            {
                Directory = "unused",
                NodeId = "self",
                DataKeys = TestKeys.One,
            }
        );
        limits.Update(TimeSpan.Zero, new RaftTicks(election, heartbeat));
        Assert.Equal(
            (timeout, heartbeatPeriod),
            (limits.Current.LowerElectionTimeout.TotalMilliseconds, limits.Current.Heartbeat.TotalMilliseconds)
        );
    }

    [Fact(Explicit = true)]
    public void First_reply_is_not_the_distance_because_it_includes_connecting()
    {
        var trips = new RoundTrips();
        trips.Add(TimeSpan.FromMilliseconds(900));
        trips.Add(TimeSpan.FromMilliseconds(300));
        Assert.Equal(300, trips.Distance.TotalMilliseconds);
    }

    [Fact(Explicit = true)]
    public void A_few_slow_replies_do_not_change_the_measured_distance()
    {
        var trips = new RoundTrips();
        Assert.Equal(TimeSpan.Zero, trips.Distance);
        foreach (var milliseconds in (int[])[1, 2, 2900, 1, 2800])
        {
            trips.Add(TimeSpan.FromMilliseconds(milliseconds));
        }

        Assert.Equal(2, trips.Distance.TotalMilliseconds);
        Enumerable.Repeat(TimeSpan.FromMilliseconds(300), 3).ToList().ForEach(trips.Add);
        Assert.Equal(300, trips.Distance.TotalMilliseconds);
    }

    private sealed class EntryCounter : ILogEntryConsumer<IRaftLogEntry, int>
    {
        public ValueTask<int> ReadAsync<TEntry, TList>(TList entries, long? snapshotIndex, CancellationToken token)
            where TEntry : IRaftLogEntry
            where TList : IReadOnlyList<TEntry> => new(entries.Count);
    }
}
