using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>
/// Tests a manager that has been added but does not know it yet. The leader may lose its leadership before the new
/// membership arrives.
/// </summary>
public sealed class JoiningMemberTests
{
    // Guard: GuardedCluster.StandInForAsync. Without it, a cluster that has just grown to two members and loses its
    // leader never gets a new one.
    [Fact]
    public async Task A_new_member_votes_even_before_it_knows_the_membership()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b");
        var leader = new ScriptedManager("a", term: 1);
        await leader.AppendAsync(cluster["b"], after: default, commit: 1, leader.NoOp);
        await cluster.StopAsync("b");
        await cluster.RestartAsync("b");

        Assert.Equal((byte)PreVoteResult.Accepted, await AskAsync(cluster.Raft("b"), RaftKind.PreVote, term: 3));
        Assert.Equal(1, await AskAsync(cluster.Raft("b"), RaftKind.Vote, term: 3));
    }

    // The leader lets other changes go first while a joiner catches up slowly.
    [Fact]
    public async Task Cancelled_addition_does_not_block_others_and_can_be_repeated()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.StartEmptyAsync("b");
        await cluster.StartEmptyAsync("c");
        await cluster.LeaderAsync();
        using var turn = new CancellationTokenSource();
        cluster.Network.Intercept = (sender, to, request) =>
        {
            if (to != "b" || request.Span[0] != (byte)RaftKind.Append)
            {
                return request;
            }

            _ = turn.CancelAsync();
            return null;
        };
        var consensus = cluster.Raft("a");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => consensus.AddMemberAsync("b", turn.Token));
        Assert.True(await consensus.AddMemberAsync("c", CancellationToken.None));
        cluster.Network.Intercept = null;
        Assert.True(await consensus.AddMemberAsync("b", CancellationToken.None));
        Assert.Equal(["a", "b", "c"], consensus.Members.Select(member => member.NodeId).Order());
    }

    private static async Task<byte> AskAsync(RaftConsensus node, RaftKind kind, long term)
    {
        var request = new WireWriter().Byte((byte)kind).Number(term).Number(1).Number(1).Written;
        var reader = new WireReader(await node.HandleAsync("a", request, CancellationToken.None));
        reader.Number();
        return reader.Byte();
    }
}
