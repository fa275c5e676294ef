using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Membership;
using Swarm.Security;
using Swarm.Store;
using Swarm.Testing;

namespace Swarm.Manager.Tests.Membership;

public sealed class MembershipServiceTests
{
    [Fact]
    public async Task Address_of_a_joining_manager_is_known_before_it_votes()
    {
        await using var managers = Managers("self");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m2") with { Manager = null }));
        var seen = "";
        managers.Consensus.Adding = id => seen = $"{managers.Node(id).Manager?.Address} {managers.Book.Find(id)}";
        var response = await JoinAsync(managers, "m2", "10.0.0.2:2377");
        Assert.Equal("10.0.0.2:2377 10.0.0.2:2377", seen);
        Assert.Contains(managers.Consensus.Members, member => member.NodeId == "m2" && member.Voter);
        Assert.Equal(["m2", "self"], response.Managers.Select(manager => manager.NodeId));
    }

    [Fact]
    public async Task Joining_again_only_updates_the_address()
    {
        await using var managers = Managers("self", "m2");
        managers.Consensus.Adding = _ => Assert.Fail("already a member");
        await JoinAsync(managers, "m2", "10.9.9.9:2377");
        Assert.Equal("10.9.9.9:2377", managers.Node("m2").Manager!.Address);
        Assert.Equal("10.9.9.9:2377", managers.Book.Find("m2"));
    }

    [Fact]
    public async Task Node_with_the_worker_role_cannot_join_even_with_a_manager_certificate()
    {
        await using var managers = Managers("self");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Worker("w1")));
        Assert.Equal(RpcStatus.FailedPrecondition, (await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(managers, "w1", "h:1"))).Status);
        Assert.Single(managers.Consensus.Members);
    }

    [Fact]
    public async Task Certificate_from_before_the_last_promotion_gets_no_vote()
    {
        await using var managers = Managers("self");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m2") with { Manager = null, PromotedAt = 9 }));
        var service = ServiceWithReach(managers, (_, _, _) => Task.CompletedTask);
        var request = new JoinManagerRequest { Address = "h:1", IssuedAt = 8 };

        await Assert.ThrowsAsync<RpcFault>(() => service.JoinManagerAsync(Caller("m2"), request, managers.Token));
        Assert.Single(managers.Consensus.Members);

        await service.JoinManagerAsync(Caller("m2"), request with { IssuedAt = 10 }, managers.Token);
        Assert.Equal(2, managers.Consensus.Members.Count);
    }

    [Fact]
    public async Task Vote_waits_for_the_registration_and_is_refused_to_an_old_release()
    {
        await using var managers = Managers("self");
        await managers.CommitAsync(
            new StoreTransaction().Create(ManagersFixture.Manager("m2") with { Manager = null, Description = new() })
        );
        var service = ServiceWithReach(managers, (_, _, _) => Task.CompletedTask);

        var silent = JoinAsync();
        await managers.UntilAsync(() => silent.IsCompleted, "the request ends");
        Assert.Contains("has not registered yet", (await Assert.ThrowsAsync<RpcFault>(() => silent)).Message);

        var old = JoinAsync();
        await RegisterAsync(Descriptions.TooOld("m2"));
        Assert.Contains("node m2 has Swarm 1.3.0", (await Assert.ThrowsAsync<RpcFault>(() => old)).Message);
        Assert.Single(managers.Consensus.Members);

        await RegisterAsync(Descriptions.Previous("m2"));
        await JoinAsync();
        Assert.Equal(2, managers.Consensus.Members.Count);

        Task JoinAsync() => service.JoinManagerAsync(Caller("m2"), new() { Address = "h:1" }, managers.Token);

        Task RegisterAsync(NodeDescription description) =>
            managers.CommitAsync(new StoreTransaction().Update(managers.Node("m2") with { Description = description }));
    }

    [Fact]
    public async Task Late_request_does_not_add_a_node_that_has_withdrawn()
    {
        await using var managers = Managers("self", "m2");
        var service = ServiceWithReach(managers, (_, _, _) => Task.CompletedTask);

        Assert.True((await service.LeaveManagerAsync(Caller("m2"), new LeaveManagerRequest { Demote = true }, managers.Token)).IsDemoted);

        await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(managers, "m2", "h:1"));
        Assert.Single(managers.Consensus.Members);
    }

    [Fact]
    public async Task Node_without_a_record_cannot_join_the_managers()
    {
        await using var managers = Managers("self");
        Assert.Equal(RpcStatus.PermissionDenied, (await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(managers, "ghost", "h:1"))).Status);
        Assert.Single(managers.Consensus.Members);
    }

    [Fact]
    public async Task Manager_that_cannot_be_added_is_not_listed_as_one()
    {
        await using var managers = Managers("self");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m2") with { Manager = null }));
        managers.Consensus.AddSucceeds = false;
        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(managers, "m2", "10.0.0.2:2377"));
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
        Assert.Contains("10.0.0.2:2377", fault.Message, StringComparison.Ordinal);
        Assert.Null(managers.Node("m2").Manager);
    }

    [Fact]
    public async Task Unreachable_node_is_rejected_without_entering_the_queue()
    {
        await using var managers = new ManagersFixture("self", "m2", "m3");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m4") with { Manager = null }));
        // The queue is not running, so a change that enters it would never complete.
        var service = ServiceWithReach(managers, (id, address, _) =>
            throw new RpcFault(RpcStatus.Unavailable, $"{id} at {address} did not respond")
        );
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            service.JoinManagerAsync(Caller("m4"), new JoinManagerRequest { Address = "10.0.0.4:2377" }, managers.Token)
        );
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
        Assert.Contains("m4 at 10.0.0.4:2377 did not respond", fault.Message, StringComparison.Ordinal);
        Assert.Null(managers.Node("m4").Manager);
    }

    [Fact]
    public async Task Node_that_becomes_unreachable_while_being_added_does_not_block_the_next_change()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m4") with { Manager = null }));
        var silent = false;
        managers.Consensus.Adding = _ => silent = true;
        managers.Consensus.AddDelay = cancellation => Task.Delay(Timeout.InfiniteTimeSpan, managers.Time, cancellation);
        Task Reach(string id, string address, CancellationToken cancellation) =>
            silent ? throw new RpcFault(RpcStatus.Unavailable, "no answer") : Task.CompletedTask;
        var service = ServiceWithReach(managers, Reach, new ShortWaits());
        var joining = service.JoinManagerAsync(Caller("m4"), new JoinManagerRequest { Address = "10.0.0.4:2377" }, managers.Token);
        await service.LeaveManagerAsync(Caller("m3"), new LeaveManagerRequest(), managers.Token);
        Assert.Equal(RpcStatus.Unavailable, (await Assert.ThrowsAsync<RpcFault>(() => joining)).Status);
    }

    [Fact]
    public async Task Slow_joiner_lets_other_changes_pass_and_joins_after_them()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m4") with { Manager = null }));
        var caughtUp = new TaskCompletionSource();
        managers.Consensus.AddDelay = caughtUp.Task.WaitAsync;
        var joining = JoinAsync(managers, "m4", "10.0.0.4:2377");
        var leaving = managers.Service.LeaveManagerAsync(Caller("m3"), new LeaveManagerRequest(), managers.Token);
        await managers.UntilAsync(() => leaving.IsCompleted, "m3 left");
        Assert.False(joining.IsCompleted);
        caughtUp.SetResult();
        await managers.UntilAsync(() => joining.IsCompleted, "m4 joined");
        await joining;
        Assert.Equal(["m2", "m4", "self"], managers.Consensus.Members.Select(member => member.NodeId).Order());
        Assert.Equal("10.0.0.4:2377", managers.Node("m4").Manager!.Address);
    }

    [Fact]
    public async Task Slow_joiner_eventually_joins_however_many_changes_are_waiting()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.CommitAsync(new StoreTransaction().Create(ManagersFixture.Manager("m4") with { Manager = null }));
        var turns = 0;
        managers.Consensus.Adding = _ => turns++;
        managers.Consensus.AddDelay = cancellation => Task.Delay(TimeSpan.FromSeconds(15), managers.Time, cancellation);
        var joining = JoinAsync(managers, "m4", "10.0.0.4:2377");
        var toItself = new TransferLeadershipRequest { Successor = "self" };
        Task other = Task.CompletedTask;
        await managers.UntilAsync(
            () =>
            {
                other = other.IsCompleted ? managers.Service.TransferLeadershipAsync(Caller("m2"), toItself, managers.Token) : other;
                return joining.IsCompleted;
            },
            "m4 joined"
        );
        await joining;
        await other;
        Assert.True(turns > 1, "the joining manager did not let other changes pass");
    }

    [Fact]
    public async Task Follower_returns_the_leaders_address()
    {
        await using var managers = Managers("self", "m2");
        var follower = new MembershipService(
            new FollowerStore(managers.Store, "m2"),
            managers.Consensus,
            managers.Queue,
            managers.Book,
            managers.Time,
            NullLogger<MembershipService>.Instance
        );
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            follower.JoinManagerAsync(Caller("m3"), new JoinManagerRequest { Address = "h:1" }, managers.Token)
        );
        Assert.Equal((RpcStatus.NotLeader, "m2.example:2377"), (fault.Status, fault.LeaderAddress));
    }

    [Fact]
    public async Task Manager_can_leave_if_the_others_keep_a_majority()
    {
        await using var managers = Managers("self", "m2", "m3");
        await managers.Service.LeaveManagerAsync(Caller("m3"), new LeaveManagerRequest(), managers.Token);
        Assert.Equal(["self", "m2"], managers.Consensus.Members.Select(member => member.NodeId));
        Assert.Null(managers.Node("m3").Manager);
    }

    [Fact]
    public async Task Manager_cannot_leave_if_the_others_would_lose_the_quorum()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.SetReachable("m2", false);
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            managers.Service.LeaveManagerAsync(Caller("m3"), new LeaveManagerRequest(), managers.Token)
        );
        Assert.Equal(RpcStatus.FailedPrecondition, fault.Status);
        Assert.Equal(3, managers.Consensus.Members.Count);
    }

    [Fact]
    public async Task Leave_does_not_count_on_a_manager_that_has_just_died()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.JustDied.Add("m2");
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            managers.Service.LeaveManagerAsync(Caller("m3"), new LeaveManagerRequest(), managers.Token)
        );
        Assert.Contains("would lose its quorum", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leave_counts_on_a_manager_that_has_only_missed_the_last_heartbeat()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.SetReachable("m2", false);
        managers.Consensus.JustReturned.Add("m2");
        await managers.Service.LeaveManagerAsync(Caller("m3"), new LeaveManagerRequest(), managers.Token);
        Assert.Equal(["self", "m2"], managers.Consensus.Members.Select(member => member.NodeId));
    }

    [Fact]
    public async Task Leadership_is_offered_to_a_manager_that_has_only_missed_the_last_heartbeat()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.SetReachable("m2", false);
        managers.Consensus.JustReturned.Add("m2");
        var transfer = managers.Service.TransferLeadershipAsync(Caller("m3"), new() { Successor = "m2" }, managers.Token);
        await managers.UntilAsync(() => transfer.IsCompleted || managers.Consensus.Transfers > 0, "the leader has decided");
        Assert.Equal(1, managers.Consensus.Transfers);
    }

    [Fact]
    public async Task Leadership_is_not_offered_to_a_manager_that_has_just_died()
    {
        await using var managers = Managers("self", "m2", "m3");
        managers.Consensus.JustDied.Add("m2");
        var transfer = managers.Service.TransferLeadershipAsync(Caller("m3"), new() { Successor = "m2" }, managers.Token);
        await managers.UntilAsync(() => transfer.IsCompleted, "the leader has decided");
        var fault = await Assert.ThrowsAsync<RpcFault>(() => transfer);
        Assert.Contains("it is unreachable", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_two_concurrent_leaves_only_the_safe_one_succeeds()
    {
        await using var managers = Managers("self", "m2", "m3", "m4");
        managers.Consensus.SetReachable("m4", false);
        var leaving = new[] { "m2", "m3" }.Select(async id =>
        {
            try
            {
                await managers.Service.LeaveManagerAsync(Caller(id), new LeaveManagerRequest(), managers.Token);
                return true;
            }
            catch (RpcFault fault) when (fault.Status == RpcStatus.FailedPrecondition)
            {
                return false;
            }
        });
        Assert.Equal([false, true], (await Task.WhenAll(leaving)).Order());
        Assert.Equal(3, managers.Consensus.Members.Count);
    }

    [Fact]
    public async Task Leader_transfers_its_leadership_before_leaving()
    {
        await using var managers = Managers("self", "m2", "m3");
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            managers.Service.LeaveManagerAsync(Caller("self"), new LeaveManagerRequest(), managers.Token)
        );
        Assert.Equal(RpcStatus.NotLeader, fault.Status);
        Assert.Equal(1, managers.Consensus.Transfers);
        Assert.Equal(3, managers.Consensus.Members.Count);
    }

    private static ManagersFixture Managers(params string[] ids)
    {
        var managers = new ManagersFixture(ids);
        managers.Start(managers.Queue.RunAsync);
        return managers;
    }

    private static MembershipService ServiceWithReach(
        ManagersFixture managers,
        Func<string, string, CancellationToken, Task> reach,
        TimeProvider? time = null
    ) =>
        new(
            managers.Store,
            managers.Consensus,
            managers.Queue,
            managers.Book,
            time ?? managers.Time,
            NullLogger<MembershipService>.Instance
        )
        {
            Reach = reach,
        };

    private static NodeIdentity Caller(string id) => new(id, NodeRole.Manager, "c1");

    private static Task<JoinManagerResponse> JoinAsync(ManagersFixture managers, string id, string address) =>
        managers.Service.JoinManagerAsync(Caller(id), new JoinManagerRequest { Address = address }, managers.Token);

    private sealed class FollowerStore(IObjectStore inner, string leader) : IObjectStore
    {
        public StoreView View => inner.View;

        public Leadership Leadership { get; } = new(leader, 1, false);

        public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => inner.ReadAsync(cancellation);

        public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
            inner.CommitAsync(transaction, cancellation);

        public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => inner.MembersAsync(cancellation);

        public StoreWatch Watch() => inner.Watch();

        public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) =>
            inner.WatchLeadershipAsync(cancellation);

        string? IObjectStore.Fault => null;
    }

    /// <summary>Delays of seconds elapse immediately, delays of minutes never.</summary>
    private sealed class ShortWaits : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(
                callback,
                state,
                dueTime < TimeSpan.FromMinutes(1) ? TimeSpan.Zero : Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
    }
}
