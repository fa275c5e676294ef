using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>Tests that a follower catches up with a compacted log, by the rules of chapter 5 of Ongaro's dissertation.</summary>
public sealed class CompactionRuleTests
{
    private const int Interval = 16;

    private int _written;

    [Fact]
    public async Task H14_a_follower_continues_after_a_snapshot_whose_response_was_lost()
    {
        await using var cluster = await WithStoppedFollowerAsync();
        var snapshots = 0;
        cluster.Network.LosesResponse = request => IsSnapshot(request) && Interlocked.Increment(ref snapshots) == 1;

        await cluster.RestartAsync("c");
        await cluster.Until(() => snapshots > 1);
        await WriteAsync(cluster, 1);

        await cluster.Until(() => cluster["c"].View.Nodes.Count == _written);
    }

    [Fact]
    public async Task H14_a_follower_accepts_an_append_that_begins_before_its_own_snapshot()
    {
        await using var cluster = await WithStoppedFollowerAsync(term: 2);
        await cluster.RestartAsync("c");
        await cluster.Until(() => cluster["c"].View.Nodes.Count == _written);

        await new ScriptedManager("a", term: 2).AppendAsync(cluster["c"], after: (1, 1), commit: 1);
    }

    [Fact]
    public async Task A_follower_stops_when_the_leader_contradicts_an_entry_within_its_snapshot()
    {
        await using var cluster = await WithStoppedFollowerAsync();
        await cluster.RestartAsync("c");
        await cluster.Until(() => cluster["c"].View.Nodes.Count == _written);
        var recovered = new ScriptedManager("b", term: 2);

        await Assert.ThrowsAsync<IOException>(() => recovered.AppendAsync(cluster["c"], after: (1, 1), commit: 2, recovered.NoOp));

        Assert.True(cluster.Raft("c").Diverged.IsCompleted);
    }

    [Fact]
    public async Task A_snapshot_brings_the_membership_whose_entry_it_replaces()
    {
        await using var cluster = await WithStoppedFollowerAsync();
        await cluster.StartEmptyAsync("d");
        Assert.True(await cluster.Raft("a").AddMemberAsync("d", CancellationToken.None));
        await WriteUntilCompactedAsync(cluster);

        await cluster.RestartAsync("c");

        await cluster.Until(() => cluster.Raft("c").Members.Count == 4);
    }

    [Fact]
    public async Task A_follower_that_is_receiving_a_snapshot_supports_no_election()
    {
        await using var cluster = await WithStoppedFollowerAsync();
        await cluster.StopAsync("a");
        await cluster.RestartAsync("c");
        var first = new SnapshotChunk(Term: 1, Index: 100, SnapshotTerm: 1, FileLength: 20, Offset: 0, new byte[10], default, 0);

        await new ScriptedManager("a", term: 1).SendAsync(cluster["c"], first.ToMessage());

        Assert.False(await new ScriptedManager("b", term: 2).GetsVoteAsync(cluster["c"]));
    }

    [Fact]
    public async Task A_leader_keeps_the_entries_that_follow_a_snapshot_in_transit()
    {
        await using var cluster = await WithStoppedFollowerAsync();
        var (snapshots, arrival) = (0, new TaskCompletionSource());
        cluster.Network.Hold = request =>
            IsSnapshot(request) && Interlocked.Increment(ref snapshots) == 1 ? arrival.Task : Task.CompletedTask;
        await cluster.RestartAsync("c");
        await cluster.Until(() => snapshots == 1);

        await WriteAsync(cluster, 5 * Interval);
        arrival.SetResult();

        await cluster.Until(() => cluster["c"].View.Nodes.Count == _written);
        Assert.Equal(1, snapshots);
    }

    private static bool IsSnapshot(ReadOnlyMemory<byte> request) => request.Span[0] == (byte)RaftKind.SnapshotChunk;

    /// <summary>Returns a cluster whose leader a has dropped entries that c lacks. Its first entry is of term 1.</summary>
    private async Task<RaftTestCluster> WithStoppedFollowerAsync(int term = 1)
    {
        var cluster = await RaftTestCluster.FoundAsync("a", options =>
            RaftTestCluster.WithoutElections(options) with
            {
                SnapshotEvery = Interval,
                KeptBehindSnapshot = 0,
            }
        );
        while (cluster[await cluster.LeaderAsync()].Leadership.Term < term)
        {
            await cluster.StopAsync("a");
            await cluster.RestartAsync("a");
        }

        await cluster.GrowAsync("b", "c");
        await cluster.StopAsync("c");
        await WriteUntilCompactedAsync(cluster);
        return cluster;
    }

    private async Task WriteUntilCompactedAsync(RaftTestCluster cluster)
    {
        await WriteAsync(cluster, 1);
        var segments = Directory.GetFiles(Path.Combine(cluster.DirectoryOf("a"), "log"));
        while (segments.Any(File.Exists))
        {
            await WriteAsync(cluster, 1);
        }
    }

    private async Task WriteAsync(RaftTestCluster cluster, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await ConsensusContractTests.CommitAsync(cluster, "a", $"n{_written++}");
        }
    }
}
