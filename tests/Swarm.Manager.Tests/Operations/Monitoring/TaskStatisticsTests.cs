using Swarm.Manager.Operations.Monitoring;
using Swarm.Model;

namespace Swarm.Manager.Tests.Operations.Monitoring;

public sealed class TaskStatisticsTests
{
    [Fact]
    public void Restarts_are_counted_beyond_the_task_history_and_an_update_is_none()
    {
        var cluster = new ServiceCluster(nodes: 1);
        var statistics = new TaskStatistics();
        using var watch = cluster.Loops.Store.Watch();
        cluster.Create(new ServiceSpec { Task = new TaskSpec { Restart = new RestartPolicy { Delay = TimeSpan.Zero } } });
        for (var i = 0; i < 8; i++)
        {
            cluster.Loops.Time.Advance(TimeSpan.FromSeconds(1));
            cluster.Loops.Report(cluster.Running.Single(), TaskState.Failed);
            cluster.CatchUp();
        }

        Assert.Equal(8, cluster.Running.Single().Restarts);
        cluster.Update(spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        cluster.CatchUp();
        while (watch.TryRead() is { } commit)
        {
            statistics.Count(commit);
        }

        Assert.Equal(0, cluster.Running.Single().Restarts);
        Assert.Equal(8, statistics.RestartsOf(cluster.Service.Id));
        Assert.Equal((10, 10), (statistics.Placement.Cumulative()[^1], statistics.Start.Cumulative()[^1]));
    }
}
