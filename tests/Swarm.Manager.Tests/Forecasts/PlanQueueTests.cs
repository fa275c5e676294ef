using Swarm.Manager.Forecasts;
using Swarm.Manager.Tests.Scheduling;

namespace Swarm.Manager.Tests.Forecasts;

public sealed class PlanQueueTests
{
    [Fact]
    public async Task Only_work_that_needs_a_plan_waits_and_a_cancelled_wait_frees_no_turn()
    {
        var (cluster, queue) = (new ExplainedCluster(), new PlanQueue());
        cluster.Create(1, ExplainedCluster.Reserving(2000));
        cluster.Create(1, ExplainedCluster.Reserving(100), "placed");
        var view = cluster.Loops.View;
        using var leaving = new CancellationTokenSource();
        await queue.Turn.WaitAsync(CancellationToken.None);

        var forecast = queue.ForecastAsync(view, _ => Task.CompletedTask, leaving.Token);
        var waiting = queue.ExplainAsync(view, view.Services.Find("web")!, CancellationToken.None);
        Assert.Single(await queue.ExplainAsync(view, view.Services.Find("placed")!, CancellationToken.None));
        await leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => forecast);
        Assert.False(waiting.IsCompleted);
        queue.Turn.Release();
        Assert.Single(await waiting);
        Assert.Equal(1, queue.Turn.CurrentCount);
    }
}
