using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests;

/// <summary>Tests the hazards of docs/architecture/store.md that concern the calls to a member.</summary>
public sealed class PeerGuardTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly RaftOptions _options = new()
    {
        Directory = "unused",
        NodeId = "self",
        DataKeys = TestKeys.One,
    };
    private readonly MatchTable _matches = new();

    // Guard: the timeout of VoteAsync and PreVoteAsync in RaftPeer. Set it to an hour, and the test fails.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task H7_an_unresponsive_member_delays_an_election_by_at_most_half_the_timeout(bool preVote)
    {
        using var peer = Peer(new Unresponsive());
        Task call = preVote ? peer.PreVoteAsync(2, 1, 1, CancellationToken.None) : peer.VoteAsync(2, 1, 1, CancellationToken.None);
        _time.Advance(_options.LowerElectionTimeout / 2);
        await Assert.ThrowsAsync<MemberUnavailableException>(() => call.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    // Guard: Ballot.GrantedAsync. No time passes in this test, so without the guard the call never returns.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task H7_a_decided_election_does_not_wait_for_unresponsive_members(bool preVote)
    {
        var shared = Shared(new Unresponsive { Granting = "b" });
        using RaftPeer self = Peer("self", shared),
            granting = Peer("b", shared),
            unresponsive = Peer("c", shared);
        for (var round = 0; round < 2; round++)
        {
            Task late = preVote
                ? unresponsive.PreVoteAsync(2, 1, 1, CancellationToken.None)
                : unresponsive.VoteAsync(2 + round, 1, 1, CancellationToken.None);
            Task own = preVote
                ? self.PreVoteAsync(2, 1, 1, CancellationToken.None)
                : self.VoteAsync(2 + round, 1, 1, CancellationToken.None);
            await own;
            Assert.False(late.IsCompleted);
            Task grant = preVote
                ? granting.PreVoteAsync(2, 1, 1, CancellationToken.None)
                : granting.VoteAsync(2 + round, 1, 1, CancellationToken.None);
            await grant;
            await Assert.ThrowsAsync<MemberUnavailableException>(() => late.WaitAsync(TimeSpan.FromSeconds(20)));
            Assert.NotEqual(ClusterMemberStatus.Unavailable, unresponsive.Status);
        }

        // Guard: _skipNextAppend. No time passes: the new leader's first round does not wait for the unresponsive
        // member either, but the next one calls it.
        Task First() => unresponsive.AppendEntriesAsync<CoreEntry, CoreEntry[]>(3, [], 0, 0, 0, CancellationToken.None);
        await Assert.ThrowsAsync<MemberUnavailableException>(() => First().WaitAsync(TimeSpan.FromSeconds(20)));
        var next = First();
        Assert.False(next.IsCompleted);
        _time.Advance(_options.AppendTimeout);
        await Assert.ThrowsAsync<MemberUnavailableException>(() => next.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    // Guard: Abstains in RaftPeer.PreVoteAsync.
    [Fact]
    public async Task A_node_that_stepped_down_does_not_become_a_candidate()
    {
        using var self = Peer("self", Shared(new Unresponsive(), abstains: true));
        Assert.Equal(PreVoteResult.RejectedByLeader, (await self.PreVoteAsync(2, 1, 1, CancellationToken.None)).Value);
    }

    // Guard: the Refresh at the end of RaftConsensus.OnAppendAsync. Found by the chaos scenario pause-leader, seed 1,
    // in which a manager was paused during a whole term.
    [Fact]
    public async Task A_follower_that_missed_a_term_learns_its_leader_s_current_term()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Up.Keys.First(id => id != leader);
        await ConsensusContractTests.CommitAsync(cluster, leader, "first");
        var before = cluster.Raft(follower).Leadership;
        Assert.Equal(leader, before.LeaderId);
        var seen = new TaskCompletionSource();
        cluster.Raft(follower).LeadershipChanged += now =>
        {
            if (now == before with { Term = before.Term + 1 })
            {
                seen.TrySetResult();
            }
        };

        // The same leader, re-elected in a term that this member has not heard of.
        var append = AppendRequest.Begin(before.Term + 1, previousIndex: 0, previousTerm: 0, commitIndex: 0).Written;
        await cluster[follower].HandleAsync(leader, append, CancellationToken.None);
        await seen.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }

    // Guard: the split by MaxAppendBytes in RaftPeer.AppendEntriesAsync.
    [Fact]
    public async Task H6_a_long_log_is_sent_in_messages_of_limited_size()
    {
        var follower = new Follower();
        using var peer = Peer(follower);
        var entries = Entries(count: 50, bytes: 100_000);
        var result = await peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, entries, 0, 0, 0, CancellationToken.None);
        Assert.Equal(HeartbeatResult.ReplicatedWithLeaderTerm, result.Value.Result);
        Assert.Equal(50, follower.Last);
        Assert.All(follower.Sizes, size => Assert.InRange(size, 1, _options.MaxAppendBytes));
    }

    // Guard: setting NextIndex after each part in RaftPeer.AppendEntriesAsync.
    [Fact]
    public async Task H6_entries_received_before_a_failure_are_not_sent_again()
    {
        var follower = new Follower { FailAfter = 2 };
        using var peer = Peer(follower);
        var entries = Entries(count: 50, bytes: 100_000);
        await Assert.ThrowsAsync<MemberUnavailableException>(() =>
            peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, entries, 0, 0, 0, CancellationToken.None)
        );
        Assert.InRange(follower.Last, 1, 49);
        Assert.Equal(follower.Last + 1, peer.NextIndex);
        Assert.Equal(follower.Last, _matches.MajorityIndex(["self", "peer"], "self", 1, 50));
    }

    [Fact]
    public async Task An_entry_larger_than_the_message_limit_is_sent_alone()
    {
        var follower = new Follower();
        using var peer = Peer(follower);
        var entries = Entries(count: 3, bytes: 1_500_000);
        await peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, entries, 0, 0, 0, CancellationToken.None);
        Assert.Equal(3, follower.Sizes.Count);
        Assert.Equal(3, follower.Last);
    }

    // Guard: the call of MatchTable.Lower in RaftPeer.AppendEntriesAsync.
    [Fact]
    public async Task H2_earlier_acknowledgements_of_a_member_that_rejects_an_append_no_longer_count()
    {
        var follower = new Follower();
        using var peer = Peer(follower);
        await peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, Entries(3, 10), 0, 0, 0, CancellationToken.None);
        Assert.Equal(3, _matches.MajorityIndex(["self", "peer"], "self", 1, 3));
        follower.Wiped = true;
        await peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, [], 3, 1, 0, CancellationToken.None);
        Assert.Equal(0, _matches.MajorityIndex(["self", "peer"], "self", 1, 3));
    }

    // The core gives a new member its vote at the first result "with leader term" that reaches the commit index of its start.
    [Theory]
    [InlineData(3, HeartbeatResult.ReplicatedWithLeaderTerm)]
    [InlineData(4, HeartbeatResult.Replicated)]
    public async Task A_member_has_caught_up_only_when_one_round_brings_it_all_that_is_committed(long committed, HeartbeatResult expected)
    {
        using var peer = Peer(new Follower());
        var result = await peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, Entries(3, 10), 0, 0, committed, CancellationToken.None);
        Assert.Equal(expected, result.Value.Result);
    }

    [Fact]
    public async Task A_member_that_responds_but_does_not_follow_the_log_is_not_reachable()
    {
        var follower = new Follower { Wiped = true };
        using var peer = Peer(follower);
        Assert.True(await IsReachableAsync());

        _time.Advance(2 * _options.UpperElectionTimeout);
        Assert.False(await IsReachableAsync());

        follower.Wiped = false;
        Assert.True(await IsReachableAsync());

        async Task<bool> IsReachableAsync()
        {
            await peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, [], 3, 1, 3, CancellationToken.None);
            return peer.IsReachable;
        }
    }

    [Fact]
    public async Task A_member_that_returns_on_a_link_of_five_megabits_catches_up()
    {
        var follower = new Follower { FailAfter = 0, Travel = bytes => _time.Advance(TimeSpan.FromSeconds(bytes * 8 / 5e6)) };
        using var peer = Peer(follower);
        await Assert.ThrowsAsync<MemberUnavailableException>(AppendAsync);

        follower.FailAfter = int.MaxValue;
        await AppendAsync();

        Assert.Equal(3, follower.Last);

        Task AppendAsync() => peer.AppendEntriesAsync<CoreEntry, CoreEntry[]>(1, Entries(3, 1_000_000), 0, 0, 3, CancellationToken.None);
    }

    [Fact]
    public async Task A_call_that_was_queued_for_a_removed_member_ends_normally()
    {
        var peer = Peer(new Follower { FailAfter = 0 });
        peer.Dispose();
        await Assert.ThrowsAsync<MemberUnavailableException>(() => peer.PreVoteAsync(2, 1, 1, CancellationToken.None));
    }

    private static CoreEntry[] Entries(int count, int bytes) =>
        [.. Enumerable.Range(0, count).Select(_ => new CoreEntry(1, LogItemKind.Data, new byte[bytes]))];

    private RaftPeer Peer(IPeerTransport transport) => Peer("peer", Shared(transport));

    private static RaftPeer Peer(string nodeId, RaftPeer.Shared shared) => new(nodeId, shared);

    private RaftPeer.Shared Shared(IPeerTransport transport, bool abstains = false) =>
        new(
            new RaftLimits(_options),
            transport,
            _time,
            _matches,
            _ => null,
            _ => false,
            new Ballot(() => 3, new("a", _time, NullLogger.Instance)),
            () => abstains,
            () => { }
        );

    private sealed class Unresponsive : IPeerTransport
    {
        internal string? Granting { get; init; }

        public async Task<ReadOnlyMemory<byte>> CallAsync(string nodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
        {
            if (nodeId == Granting)
            {
                return (RaftKind)request.Span[0] == RaftKind.PreVote
                    ? RaftPeer.ToMessage(2, (byte)PreVoteResult.Accepted)
                    : RaftPeer.ToMessage(2, 1);
            }

            await Task.Delay(Timeout.Infinite, cancellation);
            return default;
        }
    }

    private sealed class Follower : IPeerTransport
    {
        internal List<int> Sizes { get; } = [];
        internal long Last { get; private set; }
        internal int FailAfter { get; set; } = int.MaxValue;
        internal Action<int> Travel { get; init; } = _ => { };
        internal bool Wiped { get; set; }

        public Task<ReadOnlyMemory<byte>> CallAsync(string nodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
        {
            if (Sizes.Count == FailAfter)
            {
                throw new IOException("lost");
            }

            Travel(request.Length);
            cancellation.ThrowIfCancellationRequested();
            Sizes.Add(request.Length);
            var reader = new WireReader(request[1..]);
            var append = AppendRequest.Read(ref reader);
            Last = append.PreviousIndex + append.Entries.Count;
            var status = new ReplicationStatus
            {
                Result = Wiped ? HeartbeatResult.Rejected : HeartbeatResult.ReplicatedWithLeaderTerm,
                LastIndex = Wiped ? 0 : Last,
            };
            return Task.FromResult(RaftPeer.ToMessage(new Result<ReplicationStatus> { Term = append.Term, Value = status }));
        }
    }
}
