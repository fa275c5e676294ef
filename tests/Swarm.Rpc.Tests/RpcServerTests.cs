using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Wire;
using Swarm.Security;
using Swarm.Security.Certificates;

namespace Swarm.Rpc.Tests;

public sealed class RpcServerTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private readonly RecordingServices _services = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Request_that_its_caller_has_reset_counts_as_cancelled_before_its_token_does()
    {
        var (context, body) = (new DefaultHttpContext(), new Pipe());
        context.Request.Body = body.Reader.AsStream();
        await body.Writer.CompleteAsync(new IOException("The client reset the request stream."));

        var failure = await Assert.ThrowsAsync<Grpc.Core.RpcException>(() =>
            BrokenRequests.Cancel(context, async call => await call.Request.BodyReader.ReadAsync())
        );

        Assert.Equal(Grpc.Core.StatusCode.Cancelled, failure.StatusCode);
    }

    [Fact]
    public async Task Worker_learns_the_address_of_a_calling_manager_and_no_other_node_responds_in_its_place()
    {
        var book = _cluster.Book(("m1", "10.0.0.1:2377"));
        var address = await _cluster.ServeAsync(
            _cluster.Node("w1", NodeRole.Worker),
            RpcServices.None,
            new RpcServerOptions { PeerSeen = book.SetReported, Peers = () => book.Addresses }
        );
        var client = new NodeWorkClient(_cluster.Channels(_cluster.Node("m1", NodeRole.Manager)));
        Assert.Equal(
            RpcStatus.Unavailable,
            (await Assert.ThrowsAsync<RpcFault>(() => client.MeetAsync(address, "w2", "10.0.0.9:2377", _cluster.Token))).Status
        );
        Assert.Equal("10.0.0.1:2377", book.Find("m1"));
        var known = await client.MeetAsync(address, "w1", "10.0.0.9:2377", _cluster.Token);
        Assert.Equal("10.0.0.9:2377", book.Find("m1"));
        Assert.Equal(("m1", "10.0.0.9:2377"), known.Select(manager => (manager.NodeId, manager.Address)).Single());

        // A worker is not a manager, whatever it claims.
        await new NodeWorkClient(_cluster.Channels(_cluster.Node("w3", NodeRole.Worker))).MeetAsync(
            address,
            "w1",
            "10.0.0.3:2377",
            _cluster.Token
        );
        Assert.Null(book.Find("w3"));
    }

    [Fact]
    public async Task Fault_is_transferred_completely()
    {
        _services.Refusal = new RpcFault(RpcStatus.NotLeader, "nicht führend: ask m2", "10.0.0.2:2377");
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), _services.Offered);
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            HeartbeatAsync(_cluster.Channels(_cluster.Node("w1", NodeRole.Worker)), address)
        );
        Assert.Equal((RpcStatus.NotLeader, "nicht führend: ask m2", "10.0.0.2:2377"), (fault.Status, fault.Message, fault.LeaderAddress));
    }

    [Fact]
    public async Task Node_reports_that_it_is_not_a_manager_until_it_becomes_one()
    {
        var server = await _cluster.StartAsync(_cluster.Node("m1", NodeRole.Manager), RpcServices.None);
        var channels = _cluster.Channels(_cluster.Node("w1", NodeRole.Worker));
        var fault = await Assert.ThrowsAsync<RpcFault>(() => HeartbeatAsync(channels, TestCluster.AddressOf(server)));
        Assert.Equal((RpcStatus.Unavailable, "this node is not a swarm manager, or is still starting"), (fault.Status, fault.Message));
        server.Services = _services.Offered;
        await HeartbeatAsync(channels, TestCluster.AddressOf(server));
    }

    [Fact]
    public async Task Renewed_certificate_is_used_by_server_and_client_without_a_restart()
    {
        var serving = _cluster.Node("n1", NodeRole.Worker);
        var calling = _cluster.Node("n2", NodeRole.Worker);
        var address = await _cluster.ServeAsync(serving, _services.Offered);
        var channels = _cluster.Channels(calling);
        await Assert.ThrowsAsync<RpcFault>(() => HeartbeatAsync(channels, address)); // a worker does not serve agents
        Promote(serving);
        await HeartbeatAsync(channels, address);
        Assert.Equal(RpcStatus.PermissionDenied, (await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(channels, address, "h:1"))).Status);
        Promote(calling);
        await JoinAsync(channels, address, "h:1");
    }

    [Fact]
    public async Task Stream_continues_after_a_renewal_of_its_certificate()
    {
        var worker = _cluster.Node("w1", NodeRole.Worker);
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), _services.Offered);
        _services.Messages.Writer.TryWrite(new SessionMessage { SessionId = "before" });
        await using var session = _cluster
            .Channels(worker)
            .StreamAsync(address, RpcMethods.Session, new SessionRequest(), RpcLimits.CallTimeout, _cluster.Token)
            .GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        Promote(worker);
        _services.Messages.Writer.TryWrite(new SessionMessage { SessionId = "after" });
        Assert.True(await session.MoveNextAsync());
        Assert.Equal("after", session.Current.SessionId);
    }

    [Fact]
    public async Task Stopping_server_ends_its_streams_as_unavailable()
    {
        var server = await _cluster.StartAsync(_cluster.Node("m1", NodeRole.Manager), _services.Offered);
        _services.Messages.Writer.TryWrite(new SessionMessage());
        await using var session = _cluster
            .Channels(_cluster.Node("w1", NodeRole.Worker))
            .StreamAsync(TestCluster.AddressOf(server), RpcMethods.Session, new SessionRequest(), RpcLimits.CallTimeout, _cluster.Token)
            .GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        await server.DisposeAsync();
        var fault = await Assert.ThrowsAsync<RpcFault>(async () => await session.MoveNextAsync());
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
    }

    [Fact]
    public async Task Unresponsive_peer_ends_the_stream_on_both_sides()
    {
        var ended = new TaskCompletionSource();
        var server = await _cluster.ServeAsync(
            _cluster.Node("m1", NodeRole.Manager),
            new RpcServices { Dispatcher = new EndlessSession(ended) }
        );
        await using var proxy = new FreezableProxy(server);
        await using var session = _cluster
            .Channels(_cluster.Node("w1", NodeRole.Worker))
            .StreamAsync(proxy.Address, RpcMethods.Session, new SessionRequest(), RpcLimits.CallTimeout, _cluster.Token)
            .GetAsyncEnumerator();
        Assert.True(await session.MoveNextAsync());
        proxy.Freeze();
        var fault = await Assert.ThrowsAsync<RpcFault>(async () => await session.MoveNextAsync());
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
        await ended.Task.WaitAsync(_cluster.Token);
    }

    [Fact]
    public async Task Request_above_the_size_limit_is_rejected_but_a_large_one_is_accepted()
    {
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), _services.Offered);
        var calls = new PeerCalls(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            _cluster.Book(("m1", address)),
            () => new PeerSelf("127.0.0.1:1", 0),
            _ => { },
            TimeSpan.FromSeconds(30)
        );
        var large = new byte[RpcLimits.MaxCallSize - 1024];
        large[0] = 9;
        var answer = await calls.CallAsync("m1", large, _cluster.Token);
        Assert.Equal((large.Length, (byte)9), (answer.Length, answer.Span[^1]));
        await Assert.ThrowsAsync<IOException>(() => calls.CallAsync("m1", new byte[RpcLimits.MaxCallSize + 1], _cluster.Token));
    }

    [Fact]
    public async Task Calling_peer_reports_its_address()
    {
        var seen = new TaskCompletionSource<(string, string)>();
        var address = await _cluster.ServeAsync(
            _cluster.Node("m1", NodeRole.Manager),
            _services.Offered,
            new RpcServerOptions { PeerSeen = (id, at) => seen.TrySetResult((id, at)) }
        );
        var calls = new PeerCalls(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            _cluster.Book(("m1", address)),
            () => new PeerSelf("0.0.0.0:4567", 0),
            _ => { },
            TimeSpan.FromSeconds(30)
        );
        await calls.CallAsync("m1", new byte[] { 1 }, _cluster.Token);
        Assert.Equal(("m2", "127.0.0.1:4567"), await seen.Task.WaitAsync(_cluster.Token));
    }

    [Fact]
    public async Task Call_that_reaches_the_wrong_manager_is_rejected_without_side_effects()
    {
        // Without the check in RpcCalls.ConsensusFor, m9 votes and acknowledges entries on behalf of m1.
        var address = await _cluster.ServeAsync(
            _cluster.Node("m9", NodeRole.Manager),
            _services.Offered,
            new RpcServerOptions { PeerSeen = (_, _) => Assert.Fail("a stray call") }
        );
        var calls = new PeerCalls(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            _cluster.Book(("m1", address)),
            () => new PeerSelf("h:1", 0),
            _ => { },
            TimeSpan.FromSeconds(30)
        );
        var failure = await Assert.ThrowsAsync<IOException>(() => calls.CallAsync("m1", new byte[] { 1 }, _cluster.Token));
        Assert.Contains("this is node m9, not manager m1", failure.Message, StringComparison.Ordinal);
        Assert.Empty(_services.Calls);
    }

    [Theory]
    [InlineData(true, false, "the swarm was recovered without manager m2")]
    [InlineData(false, true, "m2 was removed from this cluster")]
    public async Task Manager_that_was_left_behind_or_removed_is_notified_by_any_manager_it_calls(
        bool outdated,
        bool removed,
        string reason
    )
    {
        var options = new RpcServerOptions
        {
            IsOutdated = (id, recoveries) => outdated && id == "m2" && recoveries == 3,
            Standing = (_, _) => removed ? NodeStanding.Removed : NodeStanding.Good,
        };
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), _services.Offered, options);
        var reported = "";
        var calls = new PeerCalls(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            _cluster.Book(("m1", address)),
            () => new PeerSelf("h:1", 3),
            text => reported = text,
            TimeSpan.FromSeconds(30)
        );
        await Assert.ThrowsAsync<IOException>(() => calls.CallAsync("m1", new byte[] { 1 }, _cluster.Token));
        Assert.Contains(reason, reported, StringComparison.Ordinal);
        Assert.Empty(_services.Calls);
    }

    [Fact]
    public async Task Meet_call_reports_the_callers_address_and_returns_those_of_other_managers()
    {
        var seen = new List<(string, string)>();
        var options = new RpcServerOptions
        {
            PeerSeen = (id, at) => seen.Add((id, at)),
            Peers = () =>
                new Dictionary<string, string>
                {
                    ["m1"] = "old:1",
                    ["m3"] = "new:3",
                    ["m4"] = "new:4",
                },
        };
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), RpcServices.None, options);
        var book = _cluster.Book(("m1", "gone:1"), ("m3", "gone:3"));
        book.SetReported("m4", "reported:4");
        await new MembershipClient(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            book,
            new Random(1),
            TimeProvider.System
        ).MeetAsync(address, "0.0.0.0:9", _cluster.Token);
        await new MembershipClient(
            _cluster.Channels(_cluster.Node("w1", NodeRole.Worker)),
            _cluster.Book(),
            new Random(1),
            TimeProvider.System
        ).MeetAsync(address, "h:9", _cluster.Token);
        Assert.Equal([("m2", "127.0.0.1:9")], seen);
        Assert.Equal((address, "new:3", "reported:4"), (book.Find("m1"), book.Find("m3"), book.Find("m4")));
    }

    [Fact]
    public async Task Manager_that_joins_without_a_host_gets_the_source_address_of_its_call()
    {
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), _services.Offered);
        await JoinAsync(_cluster.Channels(_cluster.Node("m2", NodeRole.Manager)), address, "0.0.0.0:2377");
        Assert.Equal("127.0.0.1:2377", _services.JoinedAddress);
    }

    [Fact]
    public async Task Peer_that_accepts_connections_but_never_responds_is_unavailable()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var address = silent.LocalEndpoint.ToString()!;
        var calls = new PeerCalls(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            _cluster.Book(("m1", address)),
            () => new PeerSelf("h:1", 0),
            _ => { },
            TimeSpan.FromMilliseconds(200)
        );
        var failure = await Assert.ThrowsAsync<IOException>(() => calls.CallAsync("m1", new byte[] { 1 }, _cluster.Token));
        Assert.Contains("did not respond within 0.2 s", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_that_were_definitely_not_delivered_are_distinguished()
    {
        var calls = new PeerCalls(
            _cluster.Channels(_cluster.Node("m2", NodeRole.Manager)),
            _cluster.Book(("m1", "127.0.0.1:1")),
            () => new PeerSelf("h:1", 0),
            _ => { },
            TimeSpan.FromSeconds(30)
        );
        await Assert.ThrowsAsync<PeerNotReachedException>(() => calls.CallAsync("m1", new byte[] { 1 }, _cluster.Token));
        await Assert.ThrowsAsync<PeerNotReachedException>(() => calls.CallAsync("unknown", new byte[] { 1 }, _cluster.Token));
    }

    [Fact]
    public async Task Address_in_use_fails_the_start()
    {
        var credentials = _cluster.Node("m1", NodeRole.Manager);
        using var holder = new TcpListener(IPAddress.Loopback, 0);
        holder.Start();
        var options = new RpcServerOptions { Listen = (IPEndPoint)holder.LocalEndpoint };
        await Assert.ThrowsAsync<IOException>(() =>
            RpcServer.StartAsync(
                options,
                RpcServices.None,
                credentials,
                TimeProvider.System,
                Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance,
                _cluster.Token
            )
        );
    }

    private void Promote(NodeCredentials credentials)
    {
        using var key = new NodeKey();
        credentials.Replace(key, _cluster.Issue(key.CreateRequest(), credentials.Identity.NodeId, NodeRole.Manager));
    }

    private Task<HeartbeatResponse> HeartbeatAsync(RpcChannels channels, string address) =>
        channels.CallAsync(address, RpcMethods.Heartbeat, new HeartbeatRequest(), RpcLimits.CallTimeout, _cluster.Token);

    private Task<JoinManagerResponse> JoinAsync(RpcChannels channels, string address, string ownAddress) =>
        channels.CallAsync(
            address,
            RpcMethods.JoinManager,
            new JoinManagerRequest { Address = ownAddress },
            RpcLimits.CallTimeout,
            _cluster.Token
        );

    /// <summary>Sends one message and then waits until the caller disconnects.</summary>
    private sealed class EndlessSession(TaskCompletionSource ended) : IDispatcher
    {
        public async IAsyncEnumerable<SessionMessage> SessionAsync(
            NodeIdentity caller,
            SessionRequest request,
            [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation
        )
        {
            yield return new SessionMessage();
            try
            {
                await Task.Delay(Timeout.Infinite, cancellation);
            }
            finally
            {
                ended.TrySetResult();
            }
        }

        public Task<HeartbeatResponse> HeartbeatAsync(NodeIdentity caller, HeartbeatRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task UpdateTaskStatusAsync(NodeIdentity caller, UpdateTaskStatusRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task AcknowledgeNetworksAsync(NodeIdentity caller, AcknowledgeNetworksRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<FindNetworkResponse> FindNetworkAsync(
            NodeIdentity caller,
            FindNetworkRequest request,
            CancellationToken cancellation
        ) => throw new NotSupportedException();

        public Task<AttachNetworkResponse> AttachNetworkAsync(
            NodeIdentity caller,
            AttachNetworkRequest request,
            CancellationToken cancellation
        ) => throw new NotSupportedException();

        public Task DetachNetworkAsync(NodeIdentity caller, DetachNetworkRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
