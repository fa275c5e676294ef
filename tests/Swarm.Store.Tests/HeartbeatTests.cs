using System.Reflection;
using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

public sealed class HeartbeatTests
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Versions of the library derive the period in different ways, and none shows it.</summary>
    [Fact]
    public async Task The_library_arrives_at_the_period_of_the_options()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        var core = (GuardedCluster)typeof(RaftConsensus).GetField("_cluster", Private)!.GetValue(cluster.Raft("a"))!;

        var period = (TimeSpan)typeof(RaftCluster<RaftPeer>).GetProperty("HeartbeatTimeout", Private)!.GetValue(core)!;

        Assert.Equal(75, period.TotalMilliseconds, tolerance: 1);
    }
}
