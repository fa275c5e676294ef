using Swarm.Manager.Membership;
using Swarm.Manager.Tests.Control;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Membership;

public sealed class RecoveryTests
{
    [Fact]
    public async Task Survivor_is_the_only_manager_all_others_are_workers_and_everything_else_is_kept()
    {
        await using var managers = new ManagersFixture("self", "m2", "m3");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Worker("w1")).Create(new Service { Id = "s1" }));
        // A promotion that was interrupted by the loss of quorum: the role is desired but not applied.
        await managers.SetDesiredRoleAsync("w1", NodeRole.Manager);
        await managers.CommitAsync(ClusterRecovery.Transaction(managers.Store.View, "self", "10.0.0.9:2377"));
        Assert.Equal("10.0.0.9:2377", managers.Node("self").Manager!.Address);
        Assert.All(new[] { "m2", "m3", "w1" }, id =>
            Assert.Equal(
                (NodeRole.Worker, NodeRole.Worker, null),
                (managers.Node(id).Role, managers.Node(id).Spec.Role, managers.Node(id).Manager)
            )
        );
        Assert.Equal(("c1", 1), (managers.Store.View.Cluster!.Id, managers.Store.View.Cluster.Recoveries));
        Assert.NotNull(managers.Store.View.Services.Find("s1"));
    }

    [Fact]
    public async Task Recovery_succeeds_despite_concurrent_writes_of_control_loops()
    {
        await using var managers = new ManagersFixture("self", "m2");
        var store = new ScriptedStore(managers.Store);
        store.Script(CommitStatus.Conflict, CommitStatus.Conflict);
        await ClusterRecovery.CommitAsync(store, "self", "h:1", CancellationToken.None);
        Assert.Equal((3, 1), (store.Commits, managers.Store.View.Cluster!.Recoveries));
        store.Script(CommitStatus.NoLeader);
        await Assert.ThrowsAsync<IOException>(() => ClusterRecovery.CommitAsync(store, "self", "h:1", CancellationToken.None));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Two_recoveries_in_one_second_have_different_numbers(int second)
    {
        var now = new DateTimeOffset(2030, 1, 1, 12, 0, second, TimeSpan.Zero);
        await using var one = new ManagersFixture("self", "m2");
        await using var other = new ManagersFixture("self", "m2");

        await one.CommitAsync(ClusterRecovery.Transaction(one.Store.View, "self", "h:1", now));
        await other.CommitAsync(ClusterRecovery.Transaction(other.Store.View, "m2", "h:2", now));

        Assert.NotEqual(one.Store.View.Cluster!.Recoveries, other.Store.View.Cluster!.Recoveries);
    }

    [Fact]
    public async Task Later_of_two_recoveries_has_the_higher_number_even_if_its_replica_missed_the_first()
    {
        var noon = new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
        await using var first = new ManagersFixture("self", "m2");
        await using var second = new ManagersFixture("self", "m2");
        await first.CommitAsync(ClusterRecovery.Transaction(first.Store.View, "self", "h:1", noon));
        await first.CommitAsync(ClusterRecovery.Transaction(first.Store.View, "self", "h:1", noon));
        await second.CommitAsync(ClusterRecovery.Transaction(second.Store.View, "m2", "h:2", noon.AddMinutes(1)));
        Assert.True(first.Store.View.Cluster!.Recoveries < second.Store.View.Cluster!.Recoveries);
    }

    [Fact]
    public async Task Manager_left_behind_by_a_recovery_is_distinguished_from_a_lagging_one()
    {
        await using var managers = new ManagersFixture("self", "m2");
        Assert.False(ClusterRecovery.IsOutdated(managers.Store.View, "m2", 0));
        await managers.CommitAsync(ClusterRecovery.Transaction(managers.Store.View, "self", "h:1"));
        Assert.True(ClusterRecovery.IsOutdated(managers.Store.View, "m2", 0));
        Assert.True(ClusterRecovery.IsOutdated(managers.Store.View, "removed-meanwhile", 0));
        Assert.False(ClusterRecovery.IsOutdated(managers.Store.View, "m2", 1));
        // When it is promoted again, it starts with an empty replica.
        await managers.SetDesiredRoleAsync("m2", NodeRole.Manager);
        Assert.False(ClusterRecovery.IsOutdated(managers.Store.View, "m2", 0));
    }

    [Fact]
    public void Empty_replica_cannot_be_recovered() =>
        Assert.Throws<InvalidOperationException>(() => ClusterRecovery.Transaction(StoreView.Empty, "self", "h:1"));
}
