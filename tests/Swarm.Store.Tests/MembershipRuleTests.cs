using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>Tests the rules for changes of the membership, from chapter 4 of Ongaro's dissertation.</summary>
public sealed class MembershipRuleTests
{
    private static readonly ScriptedManager Leader = new("a", term: 1);

    [Fact]
    public async Task H13_a_majority_elects_a_leader_that_one_of_them_has_never_heard_of()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("c", "d");
        CoreEntry[] log = [Leader.Members("a", "b", "c"), Leader.Members("a", "b", "c", "d"), Leader.Members("a", "c", "d")];
        await Leader.AppendAsync(cluster["c"], after: default, commit: 1, log[0]);
        await Leader.AppendAsync(cluster["d"], after: default, commit: 3, log);

        await cluster.LeaderAsync();

        await ConsensusContractTests.CommitAsync(cluster, "c", "after");
    }

    [Fact]
    public async Task A_vote_for_an_unknown_candidate_is_the_only_one_of_its_term()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b");
        await Leader.AppendAsync(cluster["b"], after: default, commit: 1, Leader.Members("a", "b", "c"));
        await cluster.Until(() => cluster.Raft("b").Members.Count == 3);
        await RestartAsync(cluster, "b");
        Assert.True(await new ScriptedManager("x", term: 2).GetsVoteAsync(cluster["b"]));

        await RestartAsync(cluster, "b");

        foreach (var candidate in new[] { "a", "c", "y", "x" })
        {
            Assert.Equal(candidate == "x", await new ScriptedManager(candidate, term: 2).GetsVoteAsync(cluster["b"]));
        }
    }

    [Fact]
    public async Task A_removed_member_does_not_depose_a_leader()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a", RaftTestCluster.WithoutElections);
        await cluster.GrowAsync("b");

        foreach (var node in cluster.Up.Values)
        {
            Assert.False(await new ScriptedManager("removed", term: 100).GetsVoteAsync(node));
        }

        await ConsensusContractTests.CommitAsync(cluster, "b", "after");
        Assert.Equal(new Leadership("a", 1, true), cluster["a"].Leadership);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task H15_a_membership_counts_as_soon_as_it_is_in_the_log(bool restart)
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b", "c");
        await Leader.AppendAsync(cluster["b"], after: default, commit: 1, Leader.Members("a", "b"), Leader.Members("a", "b", "c"));
        await cluster.Raft("b").WaitForApplyAsync(1, CancellationToken.None);
        if (restart)
        {
            await RestartAsync(cluster, "b");
        }

        await Leader.AppendAsync(cluster["c"], after: default, commit: 1, Leader.Members("a", "b"));

        Assert.Equal(3, cluster.Raft(await cluster.LeaderAsync()).Members.Count);
    }

    [Fact]
    public async Task A_membership_that_a_later_leader_overwrites_stops_counting()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b", "c");
        var (three, later) = (Leader.Members("a", "b", "c"), new ScriptedManager("a", term: 2));
        await Leader.AppendAsync(cluster["b"], after: default, commit: 1, three, Leader.Members("a", "b", "c", "d"));
        await later.AppendAsync(cluster["b"], after: (1, 1), commit: 1, later.NoOp);
        await Leader.AppendAsync(cluster["c"], after: default, commit: 1, three);

        Assert.Equal(3, cluster.Raft(await cluster.LeaderAsync()).Members.Count);
    }

    [Fact]
    public async Task A_member_that_alone_has_the_entry_of_its_removal_completes_it()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b", "c", "d");
        var four = Leader.Members("a", "b", "c", "d");
        await Leader.AppendAsync(cluster["d"], after: default, commit: 1, four, Leader.Members("a", "b", "c"));
        await Leader.AppendAsync(cluster["b"], after: default, commit: 1, four);
        await Leader.AppendAsync(cluster["c"], after: default, commit: 1, four);

        Assert.Equal(3, cluster.Raft(await cluster.LeaderAsync(except: "d")).Members.Count);
    }

    [Fact]
    public async Task H16_a_majority_elects_a_leader_when_the_longest_log_has_the_oldest_term()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b", "c");
        var members = Leader.Members("a", "b", "c");
        await new ScriptedManager("a", term: 5).AppendAsync(cluster["c"], after: default, commit: 1, members);
        await Leader.AppendAsync(cluster["b"], after: default, commit: 1, members, Leader.NoOp);

        Assert.True(cluster[await cluster.LeaderAsync()].Leadership.Term > 5);
    }

    [Fact]
    public async Task H17_a_node_that_returns_without_its_log_does_not_act_on_its_former_memberships()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b", "c");
        CoreEntry[] history = [Leader.Members("b"), Leader.Members("b", "c"), Leader.Members("c")];
        await Leader.AppendAsync(cluster["c"], after: default, commit: 3, history);
        await cluster.LeaderAsync();
        var outdated = new ScriptedManager("outdated", term: 2);
        Assert.False(await outdated.GetsVoteAsync(cluster["b"]));

        // The first attempt breaks off at the entry in which the node was the only member.
        cluster.Network.Intercept = (_, _, request) => request.Span[0] == (byte)RaftKind.Append ? null : request;
        Assert.False(await cluster.Raft("c").AddMemberAsync("b", CancellationToken.None));
        await new ScriptedManager("c", cluster["c"].Leadership.Term).AppendAsync(cluster["b"], after: default, commit: 3, history[0]);
        await cluster.Raft("b").WaitForApplyAsync(1, CancellationToken.None);
        await RestartAsync(cluster, "b");

        Assert.Equal("c", Assert.Single(cluster.Raft("b").Members).NodeId);
        Assert.False(await outdated.GetsVoteAsync(cluster["b"]));
        cluster.Network.Intercept = null;
        Assert.True(await cluster.Raft("c").AddMemberAsync("b", CancellationToken.None));
    }

    [Fact]
    public async Task A_manager_fails_when_the_core_has_given_up_on_elections()
    {
        await using var cluster = await RaftTestCluster.OfEmptyNodesAsync("b", "c");
        cluster.Network.Intercept = (_, _, _) => throw new InvalidOperationException("a fault of the transport");
        await Leader.AppendAsync(cluster["b"], after: default, commit: 1, Leader.Members("b", "c"));

        Assert.Contains("a fault of the transport", (await cluster.Run(cluster.Raft("b").Failed)).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_that_outlive_a_manager_are_refused_normally()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a", RaftTestCluster.WithoutElections);
        await cluster.GrowAsync("b", "c");
        var stopped = cluster.Raft("c");
        cluster.Network.Detach("c");
        await ConsensusContractTests.CommitAsync(cluster, "a", "missed");
        var read = stopped.ReadBarrierAsync(CancellationToken.None).AsTask();

        await cluster.StopAsync("c");

        await Assert.ThrowsAsync<NoLeaderException>(() => read);
        await Assert.ThrowsAsync<IOException>(() => Leader.AppendAsync(stopped, after: default, commit: 0));
    }

    private static async Task RestartAsync(RaftTestCluster cluster, string id)
    {
        await cluster.StopAsync(id);
        await cluster.RestartAsync(id);
    }
}
