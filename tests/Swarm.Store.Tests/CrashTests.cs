using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

public sealed class CrashTests
{
    /// <summary>
    /// Copies the directories of running nodes, which is the state that kill -9 leaves: synced and unsynced writes,
    /// without a clean shutdown.
    /// </summary>
    [Fact]
    public async Task Acknowledged_writes_survive_a_kill_of_all_managers_at_once()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a", options =>
            options with
            {
                SnapshotEvery = 25,
                KeptBehindSnapshot = 10,
            }
        );
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        var leader = await cluster.LeaderAsync();
        for (var i = 0; i < 60; i++)
        {
            await ConsensusContractTests.CommitAsync(cluster, leader, $"n{i}");
        }

        var image = Directory.CreateTempSubdirectory("swarm-crash-").FullName;
        var network = new Network();
        var revived = new List<RaftNode>();
        try
        {
            foreach (var id in cluster.Up.Keys)
            {
                Copy(cluster.DirectoryOf(id), Path.Combine(image, id));
            }

            foreach (var id in cluster.Up.Keys)
            {
                revived.Add(await RaftNode.StartAsync(network, id, Path.Combine(image, id), RaftBootstrap.Join));
            }

            foreach (var node in revived)
            {
                var view = await cluster.Run(node.Store.ReadAsync(CancellationToken.None).AsTask());
                Assert.Equal(60, view.Nodes.Count);
            }
        }
        finally
        {
            foreach (var node in revived)
            {
                await node.DisposeAsync();
            }

            Directory.Delete(image, recursive: true);
        }
    }

    [Fact]
    public async Task A_member_that_lost_its_disk_is_removed_and_joins_again_empty()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        var leader = await cluster.LeaderAsync();
        var lost = cluster.Up.Keys.First(id => id != leader);
        await ConsensusContractTests.CommitAsync(cluster, leader, "n1");
        await cluster.StopAsync(lost);
        Directory.Delete(cluster.DirectoryOf(lost), recursive: true);
        Assert.True(await cluster.Run(cluster[leader].Consensus.RemoveMemberAsync(lost, CancellationToken.None)));
        await cluster.GrowAsync(lost);
        await cluster.Until(() => cluster[lost].View.Nodes.Find("n1") is not null);
        await ConsensusContractTests.CommitAsync(cluster, lost, "n2");
    }

    [Fact]
    public async Task Five_managers_accept_writes_with_one_stopped_and_one_unresponsive()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c", "d", "e");
        var leader = await cluster.LeaderAsync();
        var silent = cluster.Up.Keys.First(id => id != leader);
        cluster.Network.Silence(silent);
        await cluster.StopAsync(leader);
        var next = await cluster.LeaderAsync(silent);
        for (var i = 0; i < 20; i++)
        {
            await ConsensusContractTests.CommitAsync(cluster, next, $"n{i}");
        }
    }

    [Fact]
    public async Task Cancelled_addition_of_a_manager_leaves_no_stack_trace()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        using var log = new LoggedExceptions();
        cluster.Loggers = log;
        await cluster.StopAsync("a");
        await cluster.RestartAsync("a");
        await cluster.StartEmptyAsync("b");
        using var caller = new CancellationTokenSource();
        cluster.Network.Intercept = (_, _, _) =>
        {
            caller.Cancel();
            throw new OperationCanceledException("the transport knows only a token of its own");
        };

        var adding = cluster[await cluster.LeaderAsync("b")].Consensus.AddMemberAsync("b", caller.Token);
        await Task.WhenAny(adding);

        Assert.True(caller.IsCancellationRequested);
        Assert.Empty(log);
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            using var source = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var copy = File.Create(target);
            source.CopyTo(copy);
        }
    }
}
