using System.Collections.Concurrent;
using Swarm.Model;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>Tests the transactions that a follower forwards to the leader in batches.</summary>
public sealed class ForwardingTests
{
    private const int MaxAttempts = 10;
    private const byte Commit = 0x40;

    [Fact]
    public async Task A_decision_of_an_earlier_term_is_not_forwarded()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b");
        var deposed = cluster[await FollowerAsync(cluster)];
        var decision = new StoreTransaction { Term = deposed.Leadership.Term - 1 }.Create(new Node { Id = "n" });

        Assert.Equal(CommitStatus.NoLeader, (await cluster.Run(deposed.CommitAsync(decision, CancellationToken.None))).Status);
    }

    [Fact]
    public async Task Writes_through_a_follower_are_forwarded_in_batches_with_individual_results()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b");
        var follower = await FollowerAsync(cluster);
        var calls = new ConcurrentBag<int>();
        cluster.Network.Intercept = (_, _, request) =>
        {
            if (request.Span[0] == Commit)
            {
                calls.Add(Codec.Deserialize<ForwardRequest>(request[1..]).Transactions().Length);
            }

            return request;
        };
        var results = await cluster.Run(
            Task.WhenAll(
                Enumerable
                    .Range(0, 300)
                    .Select(i =>
                        cluster[follower]
                            .CommitAsync(new StoreTransaction().Create(new Node { Id = $"n{i % 200}" }), CancellationToken.None)
                    )
            )
        );

        Assert.Equal(200, results.Count(result => result.IsCommitted));
        Assert.All(results.Where(result => !result.IsCommitted), result => Assert.Equal(CommitStatus.Exists, result.Status));
        Assert.All(Enumerable.Range(0, 200), i => Assert.NotNull(cluster[follower].View.Nodes.Find($"n{i}")));
        Assert.Equal(300, calls.Sum());
        Assert.True(calls.Count < 150, $"{calls.Count} calls for 300 transactions");
    }

    /// <summary>
    /// If the leader changes during the test, as it may on a busy machine, the outcome becomes known and must be
    /// correct.
    /// </summary>
    [Fact]
    public async Task A_lost_reply_makes_the_outcome_of_all_its_writes_unknown_while_the_leader_stays()
    {
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            await using var cluster = await RaftTestCluster.FoundAsync("a");
            await cluster.LeaderAsync();
            await cluster.GrowAsync("b");
            var follower = await FollowerAsync(cluster);
            var before = cluster[follower].Leadership;
            cluster.Network.Intercept = (_, _, request) => request.Span[0] == Commit ? default(ReadOnlyMemory<byte>?) : request;
            var results = await cluster.Run(
                Task.WhenAll(
                    Enumerable
                        .Range(0, 10)
                        .Select(i =>
                            cluster[follower].CommitAsync(new StoreTransaction().Create(new Node { Id = $"n{i}" }), CancellationToken.None)
                        )
                )
            );
            if (cluster[follower].Leadership == before)
            {
                Assert.All(results, result => Assert.Equal(CommitStatus.Unknown, result.Status));
                return;
            }

            for (var i = 0; i < results.Length; i++)
            {
                Assert.True(
                    !results[i].IsCommitted || cluster[follower].View.Nodes.Find($"n{i}") is not null,
                    $"n{i} was reported as committed but is missing"
                );
            }
        }

        Assert.Fail($"the leader changed in each of {MaxAttempts} attempts");
    }

    private static async Task<string> FollowerAsync(RaftTestCluster cluster) => await cluster.LeaderAsync() == "a" ? "b" : "a";
}
