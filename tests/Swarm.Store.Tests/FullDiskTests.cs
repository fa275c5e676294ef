using System.Diagnostics;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>
/// Tests a full disk: the manager steps down and reports it, loses no acknowledged writes, and recovers without a
/// restart once there is free space.
/// </summary>
public sealed class FullDiskTests
{
    // Guards: WatchDiskAsync in RaftConsensus, which steps down, and Abstains, which prevents another candidacy.
    [Fact]
    public async Task A_leader_with_a_full_disk_steps_down_and_catches_up_once_there_is_space()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        var full = await cluster.LeaderAsync();
        await ConsensusContractTests.CommitAsync(cluster, full, "before");
        cluster.DiskOf(full).Full = true;
        var write = cluster[full].CommitAsync(ConsensusContractTests.Create("during"), CancellationToken.None);
        var next = await cluster.LeaderAsync(full);
        Assert.Equal(CommitStatus.Committed, (await cluster.Run(write)).Status);
        Assert.False(cluster[full].Leadership.IsLeader);
        Assert.Contains("No space left", cluster.Raft(full).DiskFailure!.Why, StringComparison.Ordinal);
        for (var i = 0; i < 20; i++)
        {
            await ConsensusContractTests.CommitAsync(cluster, next, $"n{i}");
        }

        Assert.Null(cluster[full].View.Nodes.Find("n19"));
        cluster.DiskOf(full).Full = false;
        await cluster.Until(() => cluster[full].View.Nodes.Find("n19") is not null);
        Assert.Null(cluster.Raft(full).DiskFailure);
        await ConsensusContractTests.CommitAsync(cluster, full, "after");
    }

    // Guard: the wait for a no-op entry in RaftLog.AppendAsLeaderAsync (isNoOp). Without it the core stays a candidate
    // forever.
    [Fact]
    public async Task A_single_manager_rejects_writes_while_its_disk_is_full_and_recovers_without_a_restart()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await ConsensusContractTests.CommitAsync(cluster, "a", "before");
        cluster.DiskOf("a").Full = true;
        Assert.Equal(
            CommitStatus.NoLeader,
            (await cluster.Run(cluster["a"].CommitAsync(ConsensusContractTests.Create("never"), CancellationToken.None))).Status
        );
        Assert.NotNull(cluster.Raft("a").DiskFailure);
        var refusal = await Assert.ThrowsAsync<NoLeaderException>(() =>
            cluster.Run(cluster["a"].ReadAsync(CancellationToken.None).AsTask())
        );
        Assert.Contains("no space left on device", refusal.Message, StringComparison.Ordinal);
        cluster.DiskOf("a").Full = false;
        await cluster.LeaderAsync();
        await ConsensusContractTests.CommitAsync(cluster, "a", "after");
        Assert.Null(cluster["a"].View.Nodes.Find("never"));

        // It also starts with a full disk.
        await cluster.StopAsync("a");
        cluster.DiskOf("a").Full = true;
        await cluster.RestartAsync("a");
        await cluster.Until(() => cluster.Raft("a").DiskFailure is not null);
        cluster.DiskOf("a").Full = false;
        await cluster.LeaderAsync();
        Assert.NotNull(cluster["a"].View.Nodes.Find("after"));
    }

    [Fact]
    public async Task A_follower_with_a_full_disk_acknowledges_nothing()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        var leader = await cluster.LeaderAsync();
        var followers = cluster.Up.Keys.Where(id => id != leader).ToArray();
        foreach (var follower in followers)
        {
            cluster.DiskOf(follower).Full = true;
        }

        var write = cluster[leader].CommitAsync(ConsensusContractTests.Create("late"), CancellationToken.None);
        await cluster.Until(() => followers.All(id => cluster.Raft(id).DiskFailure is not null));
        Assert.All(cluster.Up.Values, store => Assert.Null(store.View.Nodes.Find("late")));
        foreach (var follower in followers)
        {
            cluster.DiskOf(follower).Full = false;
        }

        var status = (await cluster.Run(write)).Status;
        await ConsensusContractTests.CommitAsync(cluster, await cluster.LeaderAsync(), "after");
        Assert.True(status != CommitStatus.Committed || cluster[await cluster.LeaderAsync()].View.Nodes.Find("late") is not null);
    }

    // Guard: Break in RaftLog.BreakOnFailure, which ends the process. DiskErrorTests show that a successful sync after the
    // failed one is not trusted (SegmentedLog._broken, DiskHealth.ThrowIfBroken).
    [Fact]
    public async Task A_leader_with_a_failed_sync_stops_and_keeps_acknowledged_writes_after_a_restart()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        var broken = await cluster.LeaderAsync();
        await ConsensusContractTests.CommitAsync(cluster, broken, "before");
        var failed = 0;
        cluster.DiskOf(broken).Before = (call, path) =>
        {
            if (call == DiskCall.Sync && path.Contains("/log/", StringComparison.Ordinal) && Interlocked.Exchange(ref failed, 1) == 0)
            {
                throw TestDisk.Error(LinuxError.InputOutput, $"fdatasync {path}");
            }
        };
        var write = cluster[broken].CommitAsync(ConsensusContractTests.Create("during"), CancellationToken.None);
        await cluster.Until(() => cluster.Raft(broken).Failed.IsCompleted);
        Assert.Contains("Input/output error", (await cluster.Raft(broken).Failed).Message, StringComparison.Ordinal);
        var next = await cluster.LeaderAsync(broken);
        await ConsensusContractTests.CommitAsync(cluster, next, "without");
        var status = (await cluster.Run(write)).Status;
        await cluster.StopAsync(broken);
        await cluster.RestartAsync(broken);
        await cluster.Until(() => cluster[broken].View.Nodes.Find("without") is not null);
        Assert.NotNull(cluster[broken].View.Nodes.Find("before"));
        Assert.True(status != CommitStatus.Committed || cluster[next].View.Nodes.Find("during") is not null);
    }

    [Fact]
    public async Task A_manager_survives_a_real_file_system_filling_up_and_being_freed()
    {
        Requires.Root();
        var directory = Directory.CreateTempSubdirectory("swarm-full-").FullName;
        Mount("mount", "-t", "tmpfs", "-o", "size=24m", "swarm-test", directory);
        try
        {
            await using var cluster = await RaftTestCluster.FoundAsync("elsewhere");
            List<string> acknowledged = [];
            await using (var node = await RaftNode.StartAsync(new Network(), "a", Path.Combine(directory, "raft"), RaftBootstrap.Found))
            {
                await cluster.Until(() => node.Store.Leadership.IsLeader);
                while (await WriteAsync(node, $"c{acknowledged.Count}"))
                {
                    acknowledged.Add($"c{acknowledged.Count}");
                    if (acknowledged.Count == 20)
                    {
                        using var filler = File.Create(Path.Combine(directory, "filler"));
                        Assert.Throws<IOException>(() => filler.Write(new byte[32 << 20]));
                    }
                }

                Assert.InRange(acknowledged.Count, 20, 60);
                Assert.Contains("No space left", node.Consensus.DiskFailure!.Why, StringComparison.Ordinal);
                File.Delete(Path.Combine(directory, "filler"));
                await cluster.Until(() => node.Store.Leadership.IsLeader);
                Assert.True(await WriteAsync(node, "after"));
            }

            await using var again = await RaftNode.StartAsync(new Network(), "a", Path.Combine(directory, "raft"), RaftBootstrap.Join);
            await cluster.Until(() => again.Store.Leadership.IsLeader);
            Assert.All(acknowledged, id => Assert.NotNull(again.Store.View.Configs.Find(id)));
            Assert.NotNull(again.Store.View.Configs.Find("after"));
        }
        finally
        {
            Mount("umount", "-l", directory);
            Directory.Delete(directory);
        }
    }

    private static async Task<bool> WriteAsync(RaftNode node, string id)
    {
        var config = new Config
        {
            Id = id,
            Annotations = new Annotations { Name = id },
            Data = new byte[400_000],
        };
        return (await node.Store.CommitAsync(new StoreTransaction().Create(config), CancellationToken.None)).IsCommitted;
    }

    private static void Mount(string command, params string[] arguments)
    {
        using var process = Process.Start(command, arguments);
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
    }
}
