using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Security;
using Swarm.Store;
using Swarm.Testing;

namespace Swarm.Manager.Tests.Dispatch;

public sealed class SessionTests
{
    private static readonly SessionRequest Request = new()
    {
        Address = "10.0.0.1:2377",
        HasNetworks = true,
        Description = Descriptions.Current("n1"),
    };
    private static readonly NodeIdentity Caller = new("n1", NodeRole.Worker, "cluster");
    private static readonly LoopSupervisor Supervisor = new(new(TimeProvider.System), TimeProvider.System, NullLogger.Instance);

    /// <summary>
    /// For a node whose record is unchanged, nothing is written, so no failed commit would reveal that another manager
    /// is the leader. Its snapshots would be outdated.
    /// </summary>
    [Fact]
    public async Task Deposed_leader_sends_nothing_to_a_returning_node()
    {
        using var end = new CancellationTokenSource();
        var store = new DeposedStore(new MemoryStore(new FakeTimeProvider()));
        await store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster" }).Create(new Node { Id = "n1" }), end.Token);
        var dispatcher = new Dispatcher(store, new FakeTimeProvider(), new Random(1), NullLoggerFactory.Instance);
        var leading = dispatcher.LeadAsync(Supervisor, isColdStart: false, end.Token);
        await using (var first = dispatcher.SessionAsync(Caller, Request, end.Token).GetAsyncEnumerator(end.Token))
        {
            Assert.True(await first.MoveNextAsync());
            Assert.True(first.Current.Assignments!.Complete);
            store.IsDeposed = true;
            await using var second = dispatcher.SessionAsync(Caller, Request, end.Token).GetAsyncEnumerator(end.Token);
            var refusal = await Assert.ThrowsAsync<RpcFault>(async () => await second.MoveNextAsync());
            Assert.Equal(RpcStatus.NotLeader, refusal.Status);
        }

        await end.CancelAsync();
        await leading;
    }

    [Fact]
    public async Task Node_before_the_previous_release_is_refused_and_the_level_follows_its_upgrades()
    {
        using var end = new CancellationTokenSource();
        var time = new FakeTimeProvider();
        var (store, board) = (new MemoryStore(time), new ConditionBoard(time));
        await store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster" }).Create(new Node { Id = "n1" }), end.Token);
        var dispatcher = new Dispatcher(store, time, new Random(1), NullLoggerFactory.Instance);
        var leading = dispatcher.LeadAsync(new(board, time, NullLogger.Instance), isColdStart: false, end.Token);

        var refusal = await Assert.ThrowsAsync<RpcFault>(() => RegisterAsync(Descriptions.TooOld("web")));
        Assert.Equal((RpcStatus.InvalidArgument, false), (refusal.Status, refusal.IsCallerRemoved));
        Assert.Matches("^node web has Swarm 1.3.0, .* previous release, 1.4: install this release on that node", refusal.Message);
        time.Advance(ConditionBoard.Delay);
        Assert.Equal("release", Assert.Single(board.Current).Topic);
        Assert.Equal((NodeState.Unknown, "web"), store.View.Nodes.Select(node => (node.Status.State, node.Description.Hostname)).Single());

        Assert.Equal(Release.V1_4, await RegisterAsync(Descriptions.Previous("web")));
        Assert.Empty(board.Current);
        Assert.Equal(Release.V1_5, await RegisterAsync(Descriptions.Current("web")));
        Assert.Equal(Release.V1_4, await RegisterAsync(Descriptions.Previous("web")));

        await end.CancelAsync();
        await leading;

        async Task<Release> RegisterAsync(NodeDescription description)
        {
            await dispatcher.SessionAsync(Caller, Request with { Description = description }, end.Token).FirstAsync(end.Token);
            return ClusterLevel.Of(store.View.Nodes).Release;
        }
    }

    [Fact]
    public async Task Host_name_is_stored_without_control_characters()
    {
        using var end = new CancellationTokenSource();
        var store = new MemoryStore(new FakeTimeProvider());
        await store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster" }).Create(new Node { Id = "n1" }), end.Token);
        var dispatcher = new Dispatcher(store, new FakeTimeProvider(), new Random(1), NullLoggerFactory.Instance);
        var leading = dispatcher.LeadAsync(Supervisor, isColdStart: false, end.Token);
        var request = Request with { Description = Descriptions.Current("a\n\e]0;M") };
        await using (var session = dispatcher.SessionAsync(Caller, request, end.Token).GetAsyncEnumerator(end.Token))
        {
            Assert.True(await session.MoveNextAsync());
            Assert.Equal("a  ]0;M", store.View.Nodes.Find("n1")!.Description.Hostname);
        }

        await end.CancelAsync();
        await leading;
    }

    [Fact]
    public async Task Heartbeat_brings_the_order_of_a_visited_host_forward()
    {
        using var end = new CancellationTokenSource();
        var time = new FakeTimeProvider();
        var (store, now) = (new MemoryStore(time), time.GetUtcNow());
        var waiting = new CertificateOrder
        {
            Host = "a.test",
            NextAttempt = now.AddDays(1),
            EarliestAttempt = now,
        };
        var cluster = new Cluster
        {
            Id = "cluster",
            Proxy = new() { Orders = [waiting, waiting with { Host = "b.test" }] },
        };
        await store.CommitAsync(new StoreTransaction().Create(cluster).Create(new Node { Id = "n1" }), end.Token);
        var dispatcher = new Dispatcher(store, time, new Random(1), NullLoggerFactory.Instance);
        var leading = dispatcher.LeadAsync(Supervisor, isColdStart: false, end.Token);
        await using (var session = dispatcher.SessionAsync(Caller, Request, end.Token).GetAsyncEnumerator(end.Token))
        {
            Assert.True(await session.MoveNextAsync());
            var heartbeat = new HeartbeatRequest { SessionId = session.Current.SessionId, UncertifiedHosts = ["a.test", "other.test"] };
            await dispatcher.HeartbeatAsync(Caller, heartbeat, end.Token);
            Assert.Equal([now, now.AddDays(1)], store.View.Cluster!.Proxy!.Orders.Select(order => order.NextAttempt));
        }

        await end.CancelAsync();
        await leading;
    }

    [Fact]
    public void Error_of_a_task_is_stored_without_control_characters()
    {
        var task = new SwarmTask
        {
            Id = "t",
            NodeId = "n1",
            Status = new() { State = TaskState.Assigned },
        };
        var failed = StatusRules.Apply(task, "n1", new() { State = TaskState.Failed, Error = "a\e[2J" }, default);
        Assert.Equal("a [2J", failed!.Status.Error);
    }

    /// <summary>The store of a deposed leader that does not know about its successor yet.</summary>
    private sealed class DeposedStore(MemoryStore inner) : IObjectStore
    {
        public bool IsDeposed { get; set; }

        public StoreView View => inner.View;

        public Leadership Leadership => inner.Leadership;

        public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) =>
            IsDeposed ? throw new NoLeaderException() : inner.ReadAsync(cancellation);

        public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
            IsDeposed ? Task.FromResult(new CommitResult(CommitStatus.NoLeader, 0, null)) : inner.CommitAsync(transaction, cancellation);

        public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => inner.MembersAsync(cancellation);

        public StoreWatch Watch() => inner.Watch();

        public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) =>
            inner.WatchLeadershipAsync(cancellation);

        string? IObjectStore.Fault => null;
    }
}
