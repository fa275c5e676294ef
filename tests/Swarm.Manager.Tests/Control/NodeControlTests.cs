using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Control;

public sealed class NodeControlTests
{
    [Fact]
    public async Task Of_two_concurrent_demotions_that_rely_on_each_others_manager_one_is_rejected()
    {
        // Without the remaining manager in NodeControl's transaction, both commits succeed and no manager is left.
        var inner = new MemoryStore(TimeProvider.System);
        var created = await inner.CommitAsync(new StoreTransaction().Create(Manager("a")).Create(Manager("b")), default);
        Assert.True(created.IsCommitted);
        var store = new ConcurrentReadStore(inner);
        var control = new NodeControl(store);
        var outcomes = await Task.WhenAll(DemoteAsync("a"), DemoteAsync("b"));
        var refused = Assert.Single(outcomes, outcome => outcome is not null);
        Assert.Contains("attempting to demote the last manager of the swarm", refused!.Message, StringComparison.Ordinal);
        Assert.Single(inner.View.Nodes, node => node.Spec.Role == NodeRole.Manager);

        async Task<ControlException?> DemoteAsync(string id)
        {
            try
            {
                // The version of the remaining manager changes, although the user did not edit it. Use the current
                // version, like docker does.
                await control.UpdateAsync(id, inner.View.Nodes.Find(id)!.Meta.Version, new NodeSpec { Role = NodeRole.Worker }, default);
                return null;
            }
            catch (ControlException refusal) when (!refusal.Message.Contains("update out of sequence", StringComparison.Ordinal))
            {
                return refusal;
            }
        }
    }

    /// <summary>Nothing is left undone if the leader dies right after its response.</summary>
    [Fact]
    public async Task Certificate_of_a_removed_node_is_revoked_in_the_same_commit()
    {
        var store = new MemoryStore(TimeProvider.System);
        Assert.True(
            (
                await store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c1" }).Create(new Node { Id = "w1" }), default)
            ).IsCommitted
        );
        using var watch = store.Watch();
        await new NodeControl(store).RemoveAsync("w1", force: true, default);
        var commit = await watch.NextAsync();
        Assert.Null(commit.View.Nodes.Find("w1"));
        Assert.True(RemovedNodes.Contains(commit.View, "w1"));
    }

    [Fact]
    public async Task Promotion_of_a_node_that_never_joined_can_be_reverted()
    {
        var store = new MemoryStore(TimeProvider.System);
        await store.CommitAsync(new StoreTransaction().Create(Manager("a")).Create(Manager("b") with { Manager = null }), default);
        await new NodeControl(store).UpdateAsync(
            "b",
            store.View.Nodes.Find("b")!.Meta.Version,
            new NodeSpec { Role = NodeRole.Worker },
            default
        );
        Assert.Equal(NodeRole.Worker, store.View.Nodes.Find("b")!.Spec.Role);
    }

    [Fact]
    public async Task Demotion_depends_on_reachability_by_the_leader_not_on_agent_status()
    {
        // After a change of leader, agents are Suspect for some seconds, although the managers on their nodes respond.
        var inner = new MemoryStore(TimeProvider.System);
        var suspect = new NodeStatus { State = NodeState.Suspect };
        await inner.CommitAsync(
            new StoreTransaction()
                .Create(Manager("a"))
                .Create(Manager("b") with { Status = suspect })
                .Create(Manager("c") with { Status = suspect }),
            default
        );
        await new NodeControl(new ReachabilityStore(inner, unreachable: null)).UpdateAsync(
            "c",
            inner.View.Nodes.Find("c")!.Meta.Version,
            new NodeSpec { Role = NodeRole.Worker },
            default
        );
        Assert.Equal(NodeRole.Worker, inner.View.Nodes.Find("c")!.Spec.Role);
    }

    [Fact]
    public async Task Demotion_that_would_leave_no_reachable_majority_is_rejected_even_if_all_agents_are_ready()
    {
        // Without the query of the Raft group in NodeControl, the demotion is accepted.
        var inner = new MemoryStore(TimeProvider.System);
        await inner.CommitAsync(new StoreTransaction().Create(Manager("a")).Create(Manager("b")).Create(Manager("c")), default);
        var control = new NodeControl(new ReachabilityStore(inner, unreachable: "b"));
        var refusal = await Assert.ThrowsAsync<ControlException>(() =>
            control.UpdateAsync("c", inner.View.Nodes.Find("c")!.Meta.Version, new NodeSpec { Role = NodeRole.Worker }, default)
        );
        Assert.Contains("this would result in a loss of quorum", refusal.Message, StringComparison.Ordinal);

        // Removing the unreachable manager loses nothing.
        await control.UpdateAsync("b", inner.View.Nodes.Find("b")!.Meta.Version, new NodeSpec { Role = NodeRole.Worker }, default);

        // It no longer counts, although it is still a member.
        await control.UpdateAsync("c", inner.View.Nodes.Find("c")!.Meta.Version, new NodeSpec { Role = NodeRole.Worker }, default);
        Assert.Equal(NodeRole.Worker, inner.View.Nodes.Find("c")!.Spec.Role);
    }

    private static Node Manager(string id) =>
        new()
        {
            Id = id,
            Role = NodeRole.Manager,
            Spec = new NodeSpec { Role = NodeRole.Manager },
            Status = new NodeStatus { State = NodeState.Ready },
            Manager = new ManagerStatus { Address = id + ":1" },
        };

    /// <summary>A store whose leader reaches all managers except one.</summary>
    private sealed class ReachabilityStore(IObjectStore inner, string? unreachable) : IObjectStore
    {
        public StoreView View => inner.View;

        public Leadership Leadership => inner.Leadership;

        public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => inner.ReadAsync(cancellation);

        public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
            inner.CommitAsync(transaction, cancellation);

        public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<ConsensusMember>>([
                .. View.Nodes.Select(node => new ConsensusMember(node.Id, true, node.Id != unreachable)),
            ]);

        public StoreWatch Watch() => inner.Watch();

        public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) =>
            inner.WatchLeadershipAsync(cancellation);

        string? IObjectStore.Fault => null;
    }

    /// <summary>Delays the first reader until a second one has read the same view, so that both decide on it.</summary>
    private sealed class ConcurrentReadStore(IObjectStore inner) : IObjectStore
    {
        private readonly TaskCompletionSource _both = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _readers;

        public StoreView View => inner.View;

        public Leadership Leadership => inner.Leadership;

        public async ValueTask<StoreView> ReadAsync(CancellationToken cancellation)
        {
            var view = await inner.ReadAsync(cancellation);
            if (Interlocked.Increment(ref _readers) == 2)
            {
                _both.SetResult();
            }

            await _both.Task.WaitAsync(TimeSpan.FromSeconds(30), cancellation);
            return view;
        }

        public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
            inner.CommitAsync(transaction, cancellation);

        public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => inner.MembersAsync(cancellation);

        public StoreWatch Watch() => inner.Watch();

        public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) =>
            inner.WatchLeadershipAsync(cancellation);

        string? IObjectStore.Fault => null;
    }
}
