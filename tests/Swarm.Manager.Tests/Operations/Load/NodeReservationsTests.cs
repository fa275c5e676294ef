using Swarm.Manager.Operations.Load;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Load;

public sealed class NodeReservationsTests
{
    [Theory]
    [InlineData("here", TaskState.Ready, 1)]
    [InlineData("there", TaskState.Ready, 1)]
    [InlineData("here", TaskState.Running, 2)]
    public async Task Successor_counts_unless_it_waits_for_the_room_of_its_predecessor(string oldNode, TaskState desired, int shares)
    {
        var (store, node) = (new MemoryStore(TimeProvider.System), new Node { Id = "here" });
        var old = new SwarmTask
        {
            Id = "old",
            NodeId = oldNode,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
            Spec = new()
            {
                Reservations = new() { NanoCpus = 3, MemoryBytes = 100 },
            },
        };
        var next = old with
        {
            Id = "next",
            NodeId = node.Id,
            PredecessorId = old.Id,
            DesiredState = desired,
            Status = new() { State = TaskState.Ready },
        };
        await store.CommitAsync(new StoreTransaction().Create(node).Create(old).Create(next), default);

        Assert.Equal((shares * 3L, shares * 100L), NodeReservations.Of(store.View, node));
    }
}
