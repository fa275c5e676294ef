using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Dispatch;

public sealed class LivenessTests
{
    [Theory]
    [InlineData(10, 9, false)]
    [InlineData(10, 30, true)]
    [InlineData(1, 3, true)]
    public async Task Node_is_judged_by_the_period_that_it_last_received(int receivedSeconds, int silentSeconds, bool isDown)
    {
        var time = new FakeTimeProvider();
        var store = new MemoryStore(time);
        var cluster = new Cluster
        {
            Id = "cluster",
            Spec = new ClusterSpec { HeartbeatPeriod = TimeSpan.FromSeconds(1) },
        };
        var node = new Node
        {
            Id = "n1",
            Status = new NodeStatus { State = NodeState.Ready },
        };
        await store.CommitAsync(new StoreTransaction().Create(cluster).Create(node), CancellationToken.None);
        var sessions = new SessionTable(time);
        sessions.Open("session", node.Id).Period = TimeSpan.FromSeconds(receivedSeconds);
        var loop = new LivenessLoop(sessions, time);
        loop.Reset(store.View, TimeSpan.Zero);

        time.Advance(TimeSpan.FromSeconds(silentSeconds));
        var batch = new ChangeBatch(StoreTransaction.MaxChanges);
        loop.Decide(store.View, batch, time.GetUtcNow(), TimeSpan.FromSeconds(silentSeconds));

        Assert.Equal(isDown, sessions.Find(node.Id)!.Ended.IsCancellationRequested);
        Assert.Equal(isDown, !batch.IsEmpty);
    }
}
