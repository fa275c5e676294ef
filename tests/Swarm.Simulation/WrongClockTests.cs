using Swarm.Simulation.Years;

namespace Swarm.Simulation;

/// <summary>Tests a cluster with wrong clocks, using the real certificates, connections and consensus.</summary>
[Collection(nameof(RealTime))]
public sealed class WrongClockTests : IAsyncLifetime
{
    private LongRunningCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await LongRunningCluster.StartAsync(seed: 1);

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact(Explicit = true)]
    public async Task Nodes_work_with_a_clock_starting_in_1970_and_after_its_correction()
    {
        var (worker, manager) = (_cluster.Nodes[3], _cluster.Nodes[1]);
        foreach (var node in new[] { worker, manager })
        {
            await node.StopAsync();
            node.Clock.Error = DateTimeOffset.UnixEpoch - _cluster.Calendar.GetUtcNow();
            await node.StartAsync(_cluster.Token);
        }

        await _cluster.SettleAsync();
        worker.Clock.Error = manager.Clock.Error = TimeSpan.Zero;
        await RestartAllAsync();
    }

    [Theory(Explicit = true)]
    [InlineData(-61)]
    [InlineData(61)]
    public async Task A_cluster_tolerates_clocks_that_are_off_by_an_hour(int minutes)
    {
        _cluster.Nodes[0].Clock.Error = TimeSpan.FromMinutes(1);
        _cluster.Nodes[1].Clock.Error = TimeSpan.FromMinutes(minutes);
        _cluster.Nodes[3].Clock.Error = TimeSpan.FromMinutes(-minutes);
        // All certificates are reissued and validated with the wrong clocks.
        await _cluster.RotateAsync();
        await _cluster.UntilAsync(() => _cluster.View.Cluster is { RootCa.Rotation: null } ? "" : "the rotation has not completed");
        await RestartAllAsync();
    }

    [Fact(Explicit = true)]
    public async Task After_100_days_offline_managers_recover_and_workers_report_how_to_join_again()
    {
        foreach (var node in _cluster.Nodes)
        {
            await node.StopAsync();
        }

        _cluster.Calendar.Skip(TimeSpan.FromDays(100));
        foreach (var node in _cluster.Nodes)
        {
            await node.StartAsync(_cluster.Token);
        }

        var worker = _cluster.Nodes[3];
        await _cluster.UntilAsync(() => _cluster.Leader is null ? "there is no leader" : "");
        Assert.Contains("run `swarm leave --force` and join again", worker.State.Error, StringComparison.Ordinal);
        foreach (var node in _cluster.Nodes.Skip(3))
        {
            await node.LeaveAsync(_cluster.Token);
            await node.JoinAsync(_cluster.Nodes[0], _cluster.TokenFor(node), _cluster.Token);
        }

        await _cluster.SettleAsync();
    }

    private async Task RestartAllAsync()
    {
        foreach (var node in _cluster.Nodes)
        {
            await node.StopAsync();
            await node.StartAsync(_cluster.Token);
            await _cluster.SettleAsync();
        }
    }
}
