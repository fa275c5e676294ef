using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>Requests to leader a or follower b that cannot be carried out. The caller must learn that nothing has happened.</summary>
public sealed class RefusedRequestTests : IAsyncLifetime
{
    private RaftTestCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await RaftTestCluster.FoundAsync("a", RaftTestCluster.WithoutElections);
        await _cluster.GrowAsync("b");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public Task Follower_adds_no_member() => Assert.ThrowsAsync<NotLeadingException>(() => _cluster.Raft("b").AddMemberAsync("c", default));

    [Fact]
    public async Task Node_that_is_down_is_not_added()
    {
        Assert.False(await _cluster.Raft("a").AddMemberAsync("c", default));
        Assert.Equal(2, _cluster.Raft("a").Members.Count);
    }

    [Fact]
    public async Task Message_of_an_unknown_kind_is_refused_and_harms_nothing()
    {
        byte[] message = [IConsensus.FirstStoreKind - 1];
        await Assert.ThrowsAsync<InvalidDataException>(() => _cluster["a"].HandleAsync("b", message, default));
        await ConsensusContractTests.CommitAsync(_cluster, "b", "later");
    }

    [Fact]
    public async Task Write_that_has_not_reached_the_leader_may_be_repeated()
    {
        await using var forwarder = NewForwarder();
        Assert.True((await ForwardAsync(forwarder, number: 1))?.IsCommitted);
        _cluster.Network.Detach("a");
        Assert.Null(await ForwardAsync(forwarder, number: 2));
    }

    [Fact]
    public async Task Follower_that_stops_ends_its_writes()
    {
        var forwarder = NewForwarder();
        _cluster.Network.Silence("a");
        var waiting = ForwardAsync(forwarder, number: 1);
        await forwarder.DisposeAsync();

        // The outcome is unknown if the write had been sent.
        Assert.True(await waiting is null or { Status: CommitStatus.Unknown });
        Assert.Null(await ForwardAsync(forwarder, number: 2));
    }

    [Fact]
    public async Task Truncated_response_leaves_one_write_in_doubt_and_not_the_next()
    {
        await using var forwarder = NewForwarder();
        _cluster.Network.Attach("a", new Truncating(_cluster["a"]));
        Assert.Equal(CommitStatus.Unknown, (await ForwardAsync(forwarder, number: 1))?.Status);

        _cluster.Network.Attach("a", _cluster["a"]);
        Assert.True((await ForwardAsync(forwarder, number: 2))?.IsCommitted);
    }

    private Forwarder NewForwarder() => new(_cluster.Raft("b"), _cluster.Network.For("b"), TimeProvider.System);

    private Task<CommitResult?> ForwardAsync(Forwarder forwarder, int number) =>
        forwarder.CommitAsync(
            new() { Changes = [.. ConsensusContractTests.Create($"n{number}").Changes] },
            new() { NodeId = "b", Number = number },
            _cluster["b"].Leadership.Term,
            default
        );

    private sealed class Truncating(IPeerHandler leader) : IPeerHandler
    {
        public async Task<ReadOnlyMemory<byte>> HandleAsync(string caller, ReadOnlyMemory<byte> request, CancellationToken cancellation)
        {
            var response = await leader.HandleAsync(caller, request, cancellation);
            return request.Span[0] == Forwarder.CommitKind ? response[..2] : response;
        }
    }
}
