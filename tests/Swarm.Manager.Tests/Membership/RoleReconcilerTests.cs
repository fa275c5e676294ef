using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Membership;

public sealed class RoleReconcilerTests
{
    [Fact]
    public async Task Promoted_worker_may_get_a_manager_certificate()
    {
        await using var managers = Managers("self");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Worker("w1")));
        await managers.SetDesiredRoleAsync("w1", NodeRole.Manager);
        await managers.UntilAsync(() => managers.Node("w1").Role == NodeRole.Manager, "w1 is a manager");
        Assert.Single(managers.Consensus.Members); // the node joins by itself once it has the certificate
    }

    [Fact]
    public async Task Demoted_manager_leaves_the_raft_group_before_its_role_changes()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.SetDesiredRoleAsync("m3", NodeRole.Worker);
        await managers.UntilAsync(() => managers.Node("m3").Role == NodeRole.Worker, "m3 is a worker");
        Assert.DoesNotContain(managers.Consensus.Members, member => member.NodeId == "m3");
        Assert.Null(managers.Node("m3").Manager);
    }

    [Fact]
    public async Task Demotion_waits_until_the_others_have_a_majority()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.SetReachable("m2", false);
        await managers.SetDesiredRoleAsync("m3", NodeRole.Worker);
        await managers.RunPassesAsync();
        Assert.Equal(NodeRole.Manager, managers.Node("m3").Role);
        Assert.Equal(3, managers.Consensus.Members.Count);
        managers.Consensus.SetReachable("m2", true);
        await managers.UntilAsync(() => managers.Node("m3").Role == NodeRole.Worker, "m3 is a worker");
    }

    [Fact]
    public async Task Demotion_does_not_count_on_a_manager_that_has_just_died()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.JustDied.Add("m2");
        await managers.SetDesiredRoleAsync("m3", NodeRole.Worker);
        await managers.RunPassesAsync();
        Assert.Equal(3, managers.Consensus.Members.Count);
        managers.Consensus.JustDied.Clear();
        await managers.UntilAsync(() => managers.Node("m3").Role == NodeRole.Worker, "m3 is a worker");
    }

    [Fact]
    public async Task Dead_manager_can_be_demoted()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.SetReachable("m3", false);
        await managers.SetDesiredRoleAsync("m3", NodeRole.Worker);
        await managers.UntilAsync(() => managers.Node("m3").Role == NodeRole.Worker, "m3 is a worker");
        Assert.Equal(["self", "m2"], managers.Consensus.Members.Select(member => member.NodeId));
    }

    [Fact]
    public async Task Last_manager_is_not_demoted()
    {
        await using var managers = Managers("self");
        await managers.SetDesiredRoleAsync("self", NodeRole.Worker);
        await managers.RunPassesAsync();
        Assert.Equal(NodeRole.Manager, managers.Node("self").Role);
        Assert.Single(managers.Consensus.Members);
    }

    [Fact]
    public async Task Two_demotions_among_three_managers_leave_one_that_is_reachable()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.SetDesiredRoleAsync("m2", NodeRole.Worker);
        await managers.SetDesiredRoleAsync("m3", NodeRole.Worker);
        await managers.UntilAsync(
            () => managers.Node("m2").Role == NodeRole.Worker && managers.Node("m3").Role == NodeRole.Worker,
            "m2 and m3 are workers"
        );
        Assert.Equal("self", Assert.Single(managers.Consensus.Members).NodeId);
    }

    [Fact]
    public async Task Demoted_leader_stays_until_its_leadership_is_transferred()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.SetDesiredRoleAsync("self", NodeRole.Worker);
        await managers.UntilAsync(() => managers.Consensus.Transfers > 0, "the leadership is transferred");
        Assert.Equal(3, managers.Consensus.Members.Count);
        Assert.Equal(NodeRole.Manager, managers.Node("self").Role);
    }

    [Fact]
    public async Task Member_without_a_record_is_removed_from_the_raft_group()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.CommitAsync(new StoreTransaction().Delete(managers.Node("m3")));
        await managers.UntilAsync(() => managers.Consensus.Members.Count == 2, "m3 is not a member");
    }

    [Fact]
    public async Task Demotion_interrupted_by_a_crash_is_completed()
    {
        await using var managers = new ManagersFixture("self", "m2");
        await managers.CommitAsync(
            new StoreTransaction().Create(ManagersFixture.Manager("gone") with { Spec = new NodeSpec { Role = NodeRole.Worker } })
        );
        Start(managers); // no longer a member, although its record says manager
        await managers.UntilAsync(() => managers.Node("gone") is { Role: NodeRole.Worker, Manager: null }, "gone is a worker");
    }

    /// <summary>
    /// Regression from a chaos test (membership-storm, seed 3). Without the case for a desired manager that is not a
    /// member, its record never changes.
    /// </summary>
    [Fact]
    public async Task Manager_promoted_again_during_its_demotion_becomes_a_manager()
    {
        await using var managers = new ManagersFixture("self", "m2");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("back")));
        Start(managers); // no longer a member, although its record says manager and so does its spec
        await managers.UntilAsync(
            () => managers.Node("back") is { Role: NodeRole.Manager, Manager: null, PromotedAt: > 0 },
            "back is promoted again"
        );
    }

    [Fact]
    public async Task Removed_node_is_rejected_even_after_its_certificate_has_expired()
    {
        await using var managers = Managers("self");
        foreach (var id in new[] { "w1", "w2" })
        {
            await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Worker(id)));
        }

        Assert.False(RemovedNodes.Contains(managers.Store.View, "w1"));
        await RemoveAsync("w1");
        Assert.True(RemovedNodes.Contains(managers.Store.View, "w1"));
        Assert.False(RemovedNodes.Contains(managers.Store.View, "w2"));

        managers.Time.Advance(TimeSpan.FromDays(91));
        await RemoveAsync("w2");
        Assert.True(RemovedNodes.Contains(managers.Store.View, "w2"));
        Assert.True(RemovedNodes.Contains(managers.Store.View, "w1"));

        async Task RemoveAsync(string id)
        {
            var view = managers.Store.View;
            var cluster = RemovedNodes.Add(view.Cluster!, id, view.Now);
            await managers.CommitAsync(new StoreTransaction().Delete(managers.Node(id)).Update(cluster));
        }
    }

    private static ManagersFixture Managers(params string[] ids)
    {
        var managers = new ManagersFixture(ids);
        Start(managers);
        return managers;
    }

    private static void Start(ManagersFixture managers)
    {
        managers.Start(managers.Queue.RunAsync);
        managers.Start(managers.Reconciler.RunAsync);
    }
}
