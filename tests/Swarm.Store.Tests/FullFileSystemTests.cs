using Microsoft.Extensions.Time.Testing;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

/// <summary>Manager b has a real file system that is full. Small entries still fit into the last page of its log.</summary>
public sealed class FullFileSystemTests : IDisposable
{
    private readonly SmallDisk _disk = new(kibibytes: 24 << 10);

    [Fact]
    public async Task New_membership_is_stored_once_there_is_space()
    {
        await using var cluster = await FoundAsync(snapshotEvery: 1000);
        _disk.Fill();
        await cluster.StartEmptyAsync("d");
        Assert.True(await cluster.Raft("a").AddMemberAsync("d", default));
        await cluster.Until(() => cluster.Raft("b").DiskFailure is not null);
        Assert.Equal(3, cluster.Raft("b").Members.Count);

        _disk.Free();
        await cluster.Until(() => cluster.Raft("b").Members.Count == 4);
    }

    [Fact]
    public async Task Snapshot_of_the_leader_is_installed_once_there_is_space()
    {
        await using var cluster = await FoundAsync(snapshotEvery: 10);
        cluster.Network.Detach("b");
        var firstSegment = Directory.GetFiles($"{cluster.DirectoryOf("a")}/log", "*.log").Max();
        for (var number = 0; number < 30 || File.Exists(firstSegment); number++)
        {
            await ConsensusContractTests.CommitAsync(cluster, "a", $"n{number}");
        }

        _disk.Fill();
        cluster.Network.Attach("b", cluster["b"]);
        await cluster.Until(() => cluster.Raft("b").DiskFailure is not null);
        Assert.Null(cluster["b"].View.Nodes.Find("n0"));

        _disk.Free();
        await cluster.Until(() => cluster["b"].View.Nodes.Find("n29") is not null);
    }

    [Fact]
    public async Task Slow_disk_is_measured_again_once_there_is_space()
    {
        var (time, disk, slow) = (new FakeTimeProvider(), new TestDisk(), TimeSpan.FromMilliseconds(500));
        var syncs = new SyncTimes(time);
        while (syncs.Usual < slow)
        {
            var started = syncs.Start();
            time.Advance(slow);
            syncs.Record(started);
        }

        _disk.Fill();
        using var stop = new CancellationTokenSource();
        var probing = syncs.ProbeAsync(disk, $"{_disk.Folder}/probe", stop.Token);
        await Eventually.HoldsAsync("several probes have failed", () => disk.Calls > 10, () => time.Advance(slow));
        Assert.Equal(slow, syncs.Usual);

        _disk.Free();
        await Eventually.HoldsAsync("the disk counts as fast", () => syncs.Usual < slow, () => time.Advance(slow / 2));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => probing);
    }

    public void Dispose() => _disk.Dispose();

    private async Task<RaftTestCluster> FoundAsync(int snapshotEvery)
    {
        var cluster = await RaftTestCluster.FoundAsync("a", options =>
            RaftTestCluster.WithoutElections(options) with
            {
                Directory = options.NodeId == "b" ? _disk.Folder : options.Directory,
                SnapshotEvery = snapshotEvery,
                KeptBehindSnapshot = 0,
            }
        );
        await cluster.GrowAsync("b", "c");
        return cluster;
    }
}
