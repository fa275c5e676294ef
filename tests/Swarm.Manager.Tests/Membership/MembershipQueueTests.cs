using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Membership;

public sealed class MembershipQueueTests
{
    [Fact]
    public async Task Manager_that_stops_cancels_the_running_change_for_its_caller()
    {
        var managers = new ManagersFixture("self");
        var change = managers.Queue.EnqueueAsync(new TaskCompletionSource<bool>().Task.WaitAsync, default);
        managers.Start(managers.Queue.RunAsync);
        await managers.DisposeAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => change);
    }

    [Fact]
    public async Task Promotion_that_meets_a_full_queue_is_made_later()
    {
        await using var managers = new ManagersFixture("self");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Worker("w1")));
        await managers.SetDesiredRoleAsync("w1", NodeRole.Manager);
        var earlier = Task.WhenAll(
            Enumerable.Range(0, MembershipQueue.Capacity).Select(_ => managers.Queue.EnqueueAsync(Task.FromResult, default))
        );
        managers.Start(managers.Reconciler.RunAsync);
        managers.Start(managers.Queue.RunAsync);

        await earlier;
        await managers.UntilAsync(() => managers.Node("w1").Role == NodeRole.Manager, "w1 is promoted");
    }
}
