using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Store.Consensus;
using Swarm.Store.Replication;
using Swarm.Testing.Consensus;

namespace Swarm.Store.Tests;

/// <summary>Tests writes whose reply from the leader is lost.</summary>
public sealed class LostReplyTests
{
    [Fact]
    public async Task A_committed_write_is_reported_as_committed_even_if_the_reply_was_lost()
    {
        // Guard: the call of FindOutcomeAsync in ReplicatedStore.CommitAsync. Without it, the status is Unknown.
        await using var pair = await Pair.StartAsync();
        pair.DropsReplies = true;
        var created = await pair.Run(pair.Follower.CommitAsync(new StoreTransaction().Create(new Node { Id = "n1" }), default));
        Assert.Equal(CommitStatus.Committed, created.Status);
        var node = pair.Follower.View.Nodes.Find("n1")!;
        Assert.Equal(created.Index, node.Meta.Version);
        var updated = await pair.Run(
            pair.Follower.CommitAsync(new StoreTransaction().Update(node with { Role = NodeRole.Manager }), default)
        );
        Assert.Equal((CommitStatus.Committed, pair.Follower.View.Nodes.Find("n1")!.Meta.Version), (updated.Status, updated.Index));
    }

    [Fact]
    public async Task The_outcome_of_a_write_that_leaves_no_object_is_taken_from_the_log()
    {
        // Guard: own.Outcome in ReplicatedStore.FindOutcomeAsync. Without it, both statuses are Unknown.
        await using var pair = await Pair.StartAsync();
        await pair.Run(
            pair.Follower.CommitAsync(new StoreTransaction().Create(new Node { Id = "n1" }).Create(new Node { Id = "n2" }), default)
        );
        var (first, second) = (pair.Follower.View.Nodes.Find("n1")!, pair.Follower.View.Nodes.Find("n2")!);
        pair.DropsReplies = true;

        // The leader rejects it because one object has changed. The unchanged other object must not be mistaken for
        // success.
        await pair.Run(pair.Leader.CommitAsync(new StoreTransaction().Update(second with { Role = NodeRole.Manager }), default));
        var lost = await pair.Run(
            pair.Follower.CommitAsync(new StoreTransaction().Update(first).Update(second with { Role = NodeRole.Manager }), default)
        );
        Assert.Equal((CommitStatus.Conflict, "n2"), (lost.Status, lost.ObjectId));
        lost = await pair.Run(pair.Follower.CommitAsync(new StoreTransaction().Delete(first), default));
        Assert.Equal(CommitStatus.Committed, lost.Status);
        Assert.Null(pair.Follower.View.Nodes.Find("n1"));
    }

    [Theory]
    [InlineData(false, CommitStatus.Unknown)]
    [InlineData(true, CommitStatus.Conflict)]
    public async Task A_lost_write_does_not_take_an_equal_one_of_another_client_for_its_own(bool leaderChanges, CommitStatus expected)
    {
        await using var pair = await Pair.StartAsync();
        var (leader, follower) = (pair.Leader, pair.Follower);
        await pair.Run(follower.CommitAsync(new StoreTransaction().Create(new Node { Id = "n1" }), default));
        var promoted = follower.View.Nodes.Find("n1")! with { Role = NodeRole.Manager };
        Assert.True((await pair.Run(leader.CommitAsync(new StoreTransaction().Update(promoted), default))).IsCommitted);

        pair.DropsRequests = true;
        var lost = follower.CommitAsync(new StoreTransaction().Update(promoted), default);
        await pair.Until(() => pair.DroppedRequests > 0);
        if (leaderChanges)
        {
            await leader.Consensus.TransferLeadershipAsync(default);
        }

        Assert.Equal(expected, (await pair.Run(lost)).Status);
    }

    [Fact]
    public async Task A_write_that_never_reached_the_leader_is_retried_under_the_next_one()
    {
        // Guard: the comparison of terms in ReplicatedStore.FindOutcomeAsync. Without it, the status is Unknown.
        await using var pair = await Pair.StartAsync();
        await pair.Run(pair.Follower.CommitAsync(new StoreTransaction().Create(new Node { Id = "n1" }), default));
        var (leader, follower) = (pair.Leader, pair.Follower);
        pair.DropsRequests = true;
        var deleted = follower.CommitAsync(new StoreTransaction().Delete(follower.View.Nodes.Find("n1")!), default);
        await pair.Until(() => pair.DroppedRequests > 0);
        await leader.Consensus.TransferLeadershipAsync(default);
        Assert.Equal(CommitStatus.Committed, (await pair.Run(deleted)).Status);
        Assert.Null(follower.View.Nodes.Find("n1"));
    }

    [Fact]
    public async Task A_write_forwarded_to_an_ended_leadership_is_not_applied_by_the_next_one()
    {
        // Guard: the term check in ReplicatedStore.HandleAsync. Without it, a delayed message creates n1 after its
        // sender has concluded that it never will be.
        await using var pair = await Pair.StartAsync();
        var term = pair.Leader.Leadership.Term;
        var late = new LogTransaction { Changes = [.. new StoreTransaction().Create(new Node { Id = "n1" }).Changes] };
        await pair.Leader.Consensus.TransferLeadershipAsync(default);
        await pair.Until(() => pair.HasLeaderAfter(term));
        byte[] message =
        [
            Forwarder.CommitKind,
            .. Codec.Serialize(ForwardRequest.Of([new Queued(late, TransactionOwner.None, late.Size(), term)], term)),
        ];
        var answer = Codec.Deserialize<ForwardAnswer>(await pair.Run(pair.Leader.HandleAsync("b", message, default)));
        Assert.False(answer.Leads);
        Assert.Null(pair.Leader.View.Nodes.Find("n1"));
    }

    private sealed class Pair : IAsyncDisposable
    {
        private readonly FakeTimeProvider _time = new();
        private readonly MemoryCluster _cluster;
        private readonly Dictionary<string, ReplicatedStore> _stores = [];

        private Pair() => _cluster = new MemoryCluster(_time, new Random(1), new MemoryClusterOptions());

        /// <summary>Whether replies to forwarded transactions are lost after the leader has processed them.</summary>
        internal bool DropsReplies { get; set; }

        /// <summary>Whether forwarded transactions are lost before they reach the leader.</summary>
        internal bool DropsRequests { get; set; }

        internal int DroppedRequests { get; private set; }

        internal bool HasLeaderAfter(long term) =>
            _stores.Values.Any(store => store.Leadership is { IsLeader: true } own && own.Term > term);

        internal ReplicatedStore Leader => _stores.Values.Single(store => store.Leadership.IsLeader);

        internal ReplicatedStore Follower => _stores.Values.Single(store => !store.Leadership.IsLeader);

        internal static async Task<Pair> StartAsync()
        {
            var pair = new Pair();
            await pair.StartAsync("a", isFounder: true);
            await pair.StartAsync("b", isFounder: false);
            await pair.Until(() => pair._stores["a"].Leadership.IsLeader);
            Assert.True(await pair.Run(pair._stores["a"].Consensus.AddMemberAsync("b", default)));
            await pair.Until(() =>
                pair._stores.Values.All(store => store.Leadership.LeaderId is not null)
                && pair._stores.Values.Count(store => store.Leadership.IsLeader) == 1
            );
            return pair;
        }

        internal async Task<T> Run<T>(Task<T> task)
        {
            await Until(() => task.IsCompleted);
            return await task;
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var store in _stores.Values)
            {
                await store.DisposeAsync();
            }

            _cluster.Dispose();
        }

        private async Task StartAsync(string id, bool isFounder)
        {
            var store = new ReplicatedStore(
                id,
                state => _cluster.CreateNode(id, state, isFounder),
                new Lossy(this, _cluster.TransportOf(id)),
                _time
            );
            _stores[id] = store;
            await store.StartAsync(default);
            _cluster.Attach(id, store);
        }

        internal async Task Until(Func<bool> condition)
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(40));
            while (!condition())
            {
                Assert.False(deadline.IsCancellationRequested, "condition not met within 40 s");
                _time.Advance(TimeSpan.FromMilliseconds(5));
                await Task.Delay(1);
            }
        }

        private sealed class Lossy(Pair pair, IPeerTransport inner) : IPeerTransport
        {
            public async Task<ReadOnlyMemory<byte>> CallAsync(string nodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
            {
                if (pair.DropsRequests && request.Span[0] == IConsensus.FirstStoreKind)
                {
                    pair.DroppedRequests++;
                    throw new IOException("the request was lost");
                }

                var answer = await inner.CallAsync(nodeId, request, cancellation);
                return pair.DropsReplies && request.Span[0] == IConsensus.FirstStoreKind
                    ? throw new IOException("the reply was lost")
                    : answer;
            }
        }
    }
}
