using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;

namespace Swarm.Rpc.Tests;

public sealed class DispatcherClientTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Leader_is_found_despite_a_dead_manager_and_a_follower(int seed)
    {
        var (leader, leaderAddress) = await ManagerAsync("leader");
        leader.FirstMessage = new SessionMessage { SessionId = "s1" };
        var (follower, followerAddress) = await ManagerAsync("follower");
        follower.Refusal = new RpcFault(RpcStatus.NotLeader, "not the leader", leaderAddress);
        // The address book does not contain the leader, so only the follower's hint leads to it.
        var client = Client(_cluster.Book(("dead", DeadAddress()), ("follower", followerAddress)), seed);
        await using var session = client.SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        Assert.Equal("s1", session.Current.SessionId);
        await client.HeartbeatAsync(new HeartbeatRequest(), _cluster.Token);
        Assert.Equal(["Session", "Heartbeat"], leader.Calls.Select(call => call.Method).Distinct());
    }

    [Fact]
    public async Task Removal_counts_only_if_no_manager_accepts_the_session()
    {
        var (former, formerAddress) = await ManagerAsync("m2");
        former.Refusal = new RpcFault(RpcStatus.PermissionDenied, "removed") { IsCallerRemoved = true };
        var (survivor, address) = await ManagerAsync("m1");
        survivor.FirstMessage = new SessionMessage { SessionId = "recovered" };
        var book = _cluster.Book(("m2", formerAddress));
        Assert.True((await Assert.ThrowsAsync<RpcFault>(() => OpenSessionAsync(Client(book)))).IsCallerRemoved);

        book.SetReported("m1", address);

        Assert.Equal("recovered", await OpenSessionAsync(Client(book)));
    }

    [Fact]
    public async Task Managers_listed_by_a_session_are_remembered_after_a_restart()
    {
        var (leader, address) = await ManagerAsync("leader");
        leader.FirstMessage = new SessionMessage { Managers = [new ManagerAddress { NodeId = "m7", Address = "10.0.0.7:2377" }] };
        var folder = _cluster.Folder("restarted");
        var book = new PeerAddressBook(folder);
        book.Set("leader", address);
        await using var session = Client(book).SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        Assert.Equal("10.0.0.7:2377", Assert.Single(new PeerAddressBook(folder).Addresses).Value);
    }

    [Fact]
    public async Task Worker_does_not_follow_managers_left_behind_by_a_recovery()
    {
        var (survivor, address) = await ManagerAsync("m1");
        var (former, formerAddress) = await ManagerAsync("m2");
        survivor.FirstMessage = new SessionMessage
        {
            SessionId = "new",
            Recoveries = 7,
            Managers = [new ManagerAddress { NodeId = "m1", Address = address }],
        };
        former.FirstMessage = new SessionMessage
        {
            SessionId = "old",
            Recoveries = 0,
            Managers = [new ManagerAddress { NodeId = "m2", Address = formerAddress }],
        };
        var book = _cluster.Book(("m1", address));
        var client = Client(book);
        Assert.Equal("new", await OpenSessionAsync(client));

        survivor.Refusal = new RpcFault(RpcStatus.Unavailable, "restarting");
        book.SetReported("m2", formerAddress);
        Assert.Equal(RpcStatus.Unavailable, (await Assert.ThrowsAsync<RpcFault>(() => OpenSessionAsync(client))).Status);
        Assert.Contains(("Session", "w1"), former.Calls);
        survivor.Refusal = null;
        Assert.Equal("new", await OpenSessionAsync(client));
        Assert.Equal("m1", Assert.Single(book.Addresses).Key);
    }

    [Fact]
    public async Task Only_sessions_try_unconfirmed_managers()
    {
        var (manager, address) = await ManagerAsync("m9");
        manager.FirstMessage = new SessionMessage { SessionId = "s", Managers = [new ManagerAddress { NodeId = "m9", Address = address }] };
        var book = _cluster.Book();
        book.SetReported("m9", address);
        var client = Client(book);
        await Assert.ThrowsAsync<RpcFault>(() => client.FindNetworkAsync(new FindNetworkRequest(), _cluster.Token));
        Assert.Equal("s", await OpenSessionAsync(client));
        await client.FindNetworkAsync(new FindNetworkRequest(), _cluster.Token);
    }

    [Fact]
    public async Task Stalled_connection_of_the_last_session_is_tried_only_once()
    {
        var (leader, address) = await ManagerAsync("leader");
        leader.FirstMessage = new SessionMessage { SessionId = "s" };
        await using var cable = new FreezableProxy(address);
        var time = new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddMinutes(1));
        using var channels = new RpcChannels(_cluster.Node("w1", NodeRole.Worker), time);
        var book = _cluster.Book(("leader", cable.Address));
        var client = new DispatcherClient(channels, book, new Random(1), time);
        await OpenSessionAsync(client);

        var (other, otherAddress) = await ManagerAsync("other");
        other.Refusal = new RpcFault(RpcStatus.InvalidArgument, "the leader was passed over");
        book.Set("other", otherAddress);
        cable.Freeze();
        cable.Reopen();
        var stalled = OpenSessionAsync(client);
        time.Advance(DispatcherClient.FirstTimeout);
        await Assert.ThrowsAsync<RpcFault>(() => stalled);

        Assert.Equal("s", await OpenSessionAsync(client));
    }

    [Fact]
    public async Task Connection_to_a_manager_lasts_as_long_as_it_has_a_call()
    {
        var (leader, address) = await ManagerAsync("leader");
        leader.FirstMessage = new SessionMessage { SessionId = "s" };
        await using var cable = new FreezableProxy(address);
        var time = new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddMinutes(1));
        using var channels = new RpcChannels(_cluster.Node("w1", NodeRole.Worker), time);
        var client = new DispatcherClient(channels, _cluster.Book(("leader", cable.Address)), new Random(1), time);
        await using (var session = client.SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator())
        {
            Assert.True(await session.MoveNextAsync());
            time.Advance(RpcChannels.SweepInterval);
            await client.HeartbeatAsync(new HeartbeatRequest(), _cluster.Token);
            Assert.Equal(1, cable.Connections);
        }

        time.Advance(RpcChannels.SweepInterval);
        await OpenSessionAsync(client);
        Assert.Equal(2, cable.Connections);
    }

    [Fact]
    public async Task Own_manager_is_called_without_a_connection()
    {
        var own = new RecordingServices { FirstMessage = new SessionMessage { SessionId = "s" } };
        var client = ClientOfManager(own);
        await using var session = client.SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        await client.HeartbeatAsync(new HeartbeatRequest(), _cluster.Token);
        Assert.Equal([("Session", "own"), ("Heartbeat", "own")], own.Calls);
    }

    [Fact]
    public async Task Own_manager_that_follows_leads_to_the_leader()
    {
        var (leader, address) = await ManagerAsync("leader");
        leader.FirstMessage = new SessionMessage { SessionId = "s" };
        var own = new RecordingServices { Refusal = new RpcFault(RpcStatus.NotLeader, "not the leader", address) };
        Assert.Equal("s", await OpenSessionAsync(ClientOfManager(own)));
    }

    [Fact]
    public async Task Only_the_opening_of_a_session_with_the_own_manager_has_a_time_limit()
    {
        var (own, time) = (new RecordingServices(), new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        var manager = new OwnManager(_cluster.Node("own", NodeRole.Manager), DeadAddress(), () => own);
        var dispatcher = new OwnDispatcher(manager, DispatcherClient.FirstTimeout, time);
        await using var silent = dispatcher.SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator();
        var opening = silent.MoveNextAsync().AsTask();
        time.Advance(DispatcherClient.FirstTimeout);
        Assert.Equal(RpcStatus.Unavailable, (await Assert.ThrowsAsync<RpcFault>(() => opening)).Status);

        own.FirstMessage = new SessionMessage();
        await using var open = dispatcher.SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator();
        Assert.True(await open.MoveNextAsync());
        time.Advance(DispatcherClient.FirstTimeout);
        own.Messages.Writer.TryWrite(new SessionMessage());
        Assert.True(await open.MoveNextAsync());
    }

    [Fact]
    public async Task Own_manager_refuses_heartbeats_once_the_certificate_has_expired()
    {
        var (node, time) = (_cluster.Node("own", NodeRole.Manager), new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        var manager = new OwnManager(node, DeadAddress(), () => new RecordingServices());
        var dispatcher = new OwnDispatcher(manager, DispatcherClient.FirstTimeout, time);
        await dispatcher.HeartbeatAsync(new HeartbeatRequest(), _cluster.Token);
        time.SetUtcNow(node.Current.NotAfter);
        var fault = await Assert.ThrowsAsync<RpcFault>(() => dispatcher.HeartbeatAsync(new HeartbeatRequest(), _cluster.Token));
        Assert.Equal(RpcStatus.Unauthenticated, fault.Status);
    }

    [Fact]
    public async Task Heartbeat_without_a_session_fails()
    {
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            Client(_cluster.Book()).HeartbeatAsync(new HeartbeatRequest(), _cluster.Token)
        );
        Assert.Equal(RpcStatus.SessionInvalid, fault.Status);
    }

    [Fact]
    public async Task Manager_of_an_ended_session_gets_no_further_calls()
    {
        var (leader, address) = await ManagerAsync("leader");
        leader.Messages.Writer.TryWrite(new SessionMessage());
        leader.Messages.Writer.Complete();
        var client = Client(_cluster.Book(("leader", address)));
        await foreach (var _ in client.SessionAsync(new SessionRequest(), _cluster.Token)) { }

        await Assert.ThrowsAsync<RpcFault>(() => client.UpdateTaskStatusAsync(new UpdateTaskStatusRequest(), _cluster.Token));
    }

    [Fact]
    public async Task Rejected_call_is_not_retried_on_other_managers()
    {
        var (manager, address) = await ManagerAsync("m1");
        manager.Refusal = new RpcFault(RpcStatus.PermissionDenied, "no");
        var fault = await Assert.ThrowsAsync<RpcFault>(() => OpenSessionAsync(Client(_cluster.Book(("m1", address)))));
        Assert.Equal(RpcStatus.PermissionDenied, fault.Status);
        Assert.Single(manager.Calls);
    }

    [Fact]
    public async Task Without_a_response_the_delays_between_rounds_increase_and_the_call_fails()
    {
        var time = new FakeTimeProvider();
        var rounds = 0;
        var calls = new ManagerCalls(_cluster.Book(("m1", "a:1"), ("m2", "b:1")), new Random(1), time);
        var ended = calls.CallAsync<int>(
            (address, _) =>
            {
                rounds += address == "a:1" ? 1 : 0;
                throw new RpcFault(RpcStatus.Unavailable, address);
            },
            _cluster.Token
        );
        while (!ended.IsCompleted)
        {
            time.Advance(ManagerCalls.MaxWait);
            await Task.Yield();
        }

        Assert.Equal(RpcStatus.Unavailable, (await Assert.ThrowsAsync<RpcFault>(() => ended)).Status);
        Assert.Equal(ManagerCalls.MaxRounds, rounds);
    }

    [Fact]
    public async Task Two_managers_that_refer_to_each_other_do_not_cause_an_endless_loop()
    {
        var time = new FakeTimeProvider();
        var calls = new ManagerCalls(_cluster.Book(("m1", "a:1"), ("m2", "b:1"), ("m3", "c:1")), new Random(1), time);
        var responder = await calls.CallAsync(
            (address, _) =>
                address == "c:1" ? Task.FromResult(address) : throw new RpcFault(RpcStatus.NotLeader, "", address == "a:1" ? "b:1" : "a:1"),
            _cluster.Token
        );
        Assert.Equal("c:1", responder);
    }

    private static string DeadAddress()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener.LocalEndpoint.ToString()!;
    }

    private async Task<(RecordingServices Services, string Address)> ManagerAsync(string id)
    {
        var services = new RecordingServices();
        return (services, await _cluster.ServeAsync(_cluster.Node(id, NodeRole.Manager), services.Offered));
    }

    private DispatcherClient Client(PeerAddressBook book, int seed = 1) =>
        new(_cluster.Channels(_cluster.Node("w1", NodeRole.Worker)), book, new Random(seed), TimeProvider.System);

    /// <summary>Nothing listens at the address of this manager, which is the only one that it knows.</summary>
    private DispatcherClient ClientOfManager(RecordingServices services)
    {
        var (node, address) = (_cluster.Node("own", NodeRole.Manager), DeadAddress());
        return new(_cluster.Channels(node), _cluster.Book(("own", address)), new Random(1), TimeProvider.System)
        {
            Own = () => new OwnManager(node, address, () => services),
        };
    }

    /// <summary>Opens a session and returns its id.</summary>
    private async Task<string> OpenSessionAsync(DispatcherClient client)
    {
        await using var session = client.SessionAsync(new SessionRequest(), _cluster.Token).GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        return session.Current.SessionId;
    }
}
