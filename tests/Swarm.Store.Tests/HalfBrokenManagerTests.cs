using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>Tests managers whose disks are slow or were set back, and a change of members that was cancelled.</summary>
public sealed class HalfBrokenManagerTests
{
    // Guard: RaftLog.FindConflict.
    [Fact(Explicit = true)]
    public async Task A_manager_stops_when_the_leader_contradicts_an_entry_that_it_has_committed()
    {
        await using var cluster = await StartAsync("b", "c");
        await cluster.StopAsync("c");
        var copy = Directory
            .GetFiles(cluster.DirectoryOf("c"), "*", SearchOption.AllDirectories)
            .ToDictionary(path => path, File.ReadAllBytes);
        await cluster.RestartAsync("c");
        await cluster.StopAsync("b");
        await ConsensusContractTests.CommitAsync(cluster, "a", "acked");
        var term = cluster["a"].Leadership.Term;
        await cluster.StopAsync("a");
        await cluster.StopAsync("c");
        Array.ForEach(Directory.GetFiles(cluster.DirectoryOf("c"), "*", SearchOption.AllDirectories), File.Delete);
        foreach (var (path, content) in copy)
        {
            await File.WriteAllBytesAsync(path, content);
        }

        await cluster.RestartAsync("b");
        await cluster.RestartAsync("c");
        while (cluster[await cluster.LeaderAsync()] is var leader && leader.Leadership.Term <= term)
        {
            await leader.Consensus.TransferLeadershipAsync(CancellationToken.None);
        }

        await ConsensusContractTests.CommitAsync(cluster, "b", "later");
        await cluster.RestartAsync("a");

        await cluster.Until(() => cluster.Raft("a").Diverged.IsCompleted || cluster["a"].View.Nodes.Find("later") is not null);
        Assert.Null(cluster["a"].View.Nodes.Find("later"));
        Assert.NotNull(cluster["a"].View.Nodes.Find("acked"));
        Assert.Contains("has committed entry", await cluster.Raft("a").Diverged, StringComparison.Ordinal);
        await ConsensusContractTests.CommitAsync(cluster, "b", "without a");
    }

    [Fact(Explicit = true)]
    public async Task A_follower_notices_that_its_state_differs_from_the_leaders_and_no_other_does()
    {
        await using var cluster = await StartAsync("b", "c");
        var leader = await cluster.LeaderAsync();
        var followers = cluster.Up.Keys.Where(id => id != leader).ToList();
        cluster.Network.Intercept = (_, to, request) =>
        {
            var bytes = request.ToArray();
            while (to == followers[0] && bytes.AsSpan().IndexOf("sound"u8) is >= 0 and var at)
            {
                bytes[at] = (byte)'r';
            }

            return bytes;
        };
        await ConsensusContractTests.CommitAsync(cluster, leader, "sound");

        Assert.False(await CompareAsync(followers[0]));
        Assert.True(await CompareAsync(followers[1]));

        async Task<bool?> CompareAsync(string id)
        {
            bool? isEqual = null;
            for (var attempt = 0; attempt < 20 && isEqual is null; attempt++)
            {
                var write = ConsensusContractTests.CommitAsync(cluster, leader, $"{id}{attempt}");
                isEqual = await cluster[id].Comparison.IsEqualToAsync(leader, CancellationToken.None);
                await write;
            }

            return isEqual;
        }
    }

    [Fact(Explicit = true)]
    public async Task A_leader_that_does_not_know_the_comparison_raises_no_alarm()
    {
        await using var cluster = await StartAsync("b");
        cluster.Network.Intercept = (_, _, request) => request.Span[0] == Replication.StateComparison.Kind ? null : request;

        Assert.Null(await cluster["b"].Comparison.IsEqualToAsync("a", CancellationToken.None));
    }

    // Guard: SyncTimes.
    [Fact(Explicit = true)]
    public async Task Managers_with_slow_disks_elect_a_leader_and_are_quick_again_afterwards()
    {
        await using var cluster = await StartAsync("b", "c");
        using var repaired = new ManualResetEventSlim();
        var first = await cluster.LeaderAsync();
        foreach (var id in cluster.Up.Keys)
        {
            cluster.DiskOf(id).Before = (call, _) => repaired.Wait(call == DiskCall.Sync ? 1000 : 0);
        }

        await cluster.StopAsync(first);
        var next = await cluster.LeaderAsync();
        await ConsensusContractTests.CommitAsync(cluster, next, "slow");

        repaired.Set();
        await cluster.Until(() => cluster[next].Consensus.WithElection(TimeSpan.Zero) < TimeSpan.FromSeconds(1));
        foreach (var id in cluster.Up.Keys.ToList())
        {
            await cluster.StopAsync(id);
        }
    }

    [Fact(Explicit = true)]
    public async Task H12_a_change_of_members_after_a_cancelled_one_does_not_undo_it()
    {
        await using var cluster = await StartAsync("b", "c", "d");
        var id = await cluster.LeaderAsync();
        var (leader, others) = (cluster[id].Consensus, cluster.Up.Keys.Where(other => other != id).ToList());
        var (sent, delivered) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        cluster.Network.Hold = request =>
        {
            var reader = new WireReader(request[1..]);
            if (request.Span[0] != (byte)RaftKind.Append || !AppendRequest.Read(ref reader).Entries.Any(entry => entry.IsConfiguration))
            {
                return Task.CompletedTask;
            }

            sent.TrySetResult();
            return delivered.Task;
        };
        using var impatient = new CancellationTokenSource();
        var cancelled = leader.RemoveMemberAsync(others[0], impatient.Token);
        await cluster.Run(sent.Task);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        var second = leader.RemoveMemberAsync(others[1], CancellationToken.None);
        delivered.SetResult();

        Assert.True(await cluster.Run(second));
        Assert.Equal(new[] { id, others[2] }.Order(), leader.Members.Select(member => member.NodeId).Order());
    }

    private static async Task<RaftTestCluster> StartAsync(params string[] others)
    {
        var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync(others);
        return cluster;
    }
}
