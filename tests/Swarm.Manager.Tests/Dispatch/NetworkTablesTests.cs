using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Tests.Dispatch;

public sealed class NetworkTablesTests
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store;
    private readonly NetworkTables _tables;
    private readonly SessionTable _sessions;
    private readonly DrainTracker _drains;

    public NetworkTablesTests()
    {
        _store = new MemoryStore(_time);
        _tables = new NetworkTables(_store);
        _sessions = new SessionTable(_time);
        _drains = new DrainTracker(_sessions, _time);
        Write(transaction =>
            transaction
                .Create(
                    new Network
                    {
                        Id = "net",
                        Annotations = new Annotations { Name = "net" },
                        Pools = [new NetworkPool { Subnet = "10.1.0.0/24" }],
                        LastAllocated = ["10.1.0.9/24"],
                    }
                )
                .Create(Node("n1"))
                .Create(Node("n2"))
                .Create(Node("n3"))
                .Create(
                    new Service
                    {
                        Id = "web",
                        Spec = new ServiceSpec
                        {
                            Annotations = new Annotations { Name = "web" },
                            Task = new TaskSpec { Networks = [new NetworkAttachmentConfig { Target = "net", Aliases = ["www"] }] },
                        },
                        Endpoint = new ServiceEndpoint { VirtualIps = [new VirtualIp { NetworkId = "net", Address = "10.1.0.2/24" }] },
                    }
                )
                .Create(Task("t1", "n1", "10.1.0.3/24"))
                .Create(Task("t2", "n2", "10.1.0.4/24"))
        );
    }

    private NetworkTable Net => _tables.Take().ByNetwork["net"];

    /// <summary>A session that got the old snapshot would send nothing, and its tasks would stay assigned.</summary>
    [Fact]
    public void A_session_that_another_watch_has_woken_sees_the_commit_that_woke_it()
    {
        using var notifier = _store.Watch();
        using var tables = new NetworkTables(_store);
        var seen = tables.Take();
        var session = new Thread(() => seen = tables.Take());
        var previous = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(
            new Interception(() =>
            {
                session.Start();
                SpinWait.SpinUntil(() => !session.IsAlive || session.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            })
        );
        _ = notifier.WaitForAsync(_ => true, None);
        SynchronizationContext.SetSynchronizationContext(previous);

        Write(transaction => transaction.Create(Node("n4")));
        session.Join();

        Assert.NotNull(seen.View.Nodes.Find("n4"));
    }

    [Fact]
    public void Table_contains_all_attached_tasks_and_whether_they_serve()
    {
        Assert.Equal(["n1", "n2"], Net.Peers.Keys);
        Assert.Equal(("10.0.0.1", true), (Net.Peers["n1"].Address, Net.Endpoints["t1"].IsServing));
        Assert.Equal(["web", "www"], Net.Services["web"].Names.ToArray());
        Assert.Equal(["10.1.0.2"], Net.Services["web"].VirtualIps.ToArray());
        Assert.Empty(Net.Network.LastAllocated);
    }

    [Fact]
    public void Table_contains_the_stack_of_a_service_and_follows_changes_of_its_label()
    {
        Assert.Equal("", Net.Services["web"].Stack);
        var service = _store.View.Services.Find("web")!;
        var labels = service.Spec.Annotations.Labels.SetItem("com.docker.stack.namespace", "shop");
        Write(transaction =>
            transaction.Update(
                service with
                {
                    Spec = service.Spec with { Annotations = service.Spec.Annotations with { Labels = labels } },
                }
            )
        );
        Assert.Equal("shop", Net.Services["web"].Stack);
    }

    [Fact]
    public void Incrementally_updated_tables_equal_those_a_new_leader_builds()
    {
        _ = Net;
        Change("n2", node => node with { Status = node.Status with { State = NodeState.Down } });
        Assert.False(Net.Endpoints["t2"].IsServing);
        Change("n2", node => node with { Status = node.Status with { State = NodeState.Ready, Address = "10.0.0.22" } });
        Write(transaction => transaction.Create(Task("t3", "n3", "10.1.0.5/24")));
        Stop("t1");
        Write(transaction =>
            transaction.Update(_store.View.Tasks.Find("t1")! with { Status = new TaskStatus { State = TaskState.Shutdown } })
        );
        Assert.Equal(["n2", "n3"], Net.Peers.Keys);
        Assert.True(Codec.AreEqual(Net, new NetworkTables(_store).Take().ByNetwork["net"] with { Index = Net.Index }));
    }

    [Fact]
    public void Applying_all_changes_yields_the_complete_table()
    {
        var first = Net;
        var merged = Wire(_tables.Between(null, first)).ApplyTo(null);
        Assert.True(Codec.AreEqual(first, merged));
        Stop("t1");
        Write(transaction => transaction.Delete(_store.View.Tasks.Find("t2")!).Create(Task("t3", "n3", "10.1.0.5/24")));
        var change = Wire(_tables.Between(first, Net));
        Assert.Null(change.Network);
        Assert.Equal(["t1", "t3"], change.Endpoints.Keys);
        Assert.True(Codec.AreEqual(Net, change.ApplyTo(merged)));
    }

    [Fact]
    public void Keys_of_an_encrypted_network_are_sent_to_its_nodes_but_are_not_part_of_the_network_record()
    {
        var keys = KeyRotation.First(_time.GetUtcNow());
        Write(transaction =>
            transaction
                .Create(
                    new Network
                    {
                        Id = "safe",
                        Annotations = new Annotations { Name = "safe" },
                        Keys = keys,
                    }
                )
                .Create(Safe("t3", "10.1.0.5/24"))
        );
        var first = Table();
        Assert.Null(first.Network.Keys);
        Assert.Equal(
            ("", "10.0.0.3", "10.0.0.3"),
            (first.Peers["n3"].Address, first.Peers["n3"].SealedAddress, first.Peers["n3"].Underlay)
        );
        var merged = Wire(_tables.Between(null, first)).ApplyTo(null);
        Assert.Equal(1, merged.Keys!.Current);

        Write(transaction => transaction.Update(_store.View.Networks.Find("safe")! with { LastAllocated = ["10.1.0.9/24"] }));
        Assert.Same(first, Table());
        Write(transaction =>
            transaction.Update(_store.View.Networks.Find("safe")! with { Keys = KeyRotation.Next(keys, _time.GetUtcNow()) })
        );
        var change = Wire(_tables.Between(first, Table()));
        Assert.Null(change.Network);
        Assert.Equal(2, change.ApplyTo(merged).Keys!.Current);
        Assert.True(Codec.AreEqual(Table(), change.ApplyTo(merged)));
        Assert.True(Codec.AreEqual(Table(), new NetworkTables(_store).Take().ByNetwork["safe"] with { Index = Table().Index }));

        var second = Table();
        Write(transaction => transaction.Create(Safe("t4", "10.1.0.6/24")));
        Assert.Null(Wire(_tables.Between(second, Table())).Keys); // keys are sent only once

        NetworkTable Table() => _tables.Take().ByNetwork["safe"];
        static SwarmTask Safe(string id, string address) =>
            Task(id, "n3", address) with
            {
                Networks = [new NetworkAttachment { NetworkId = "safe", Addresses = [address] }],
            };
    }

    [Fact]
    public void Unchanged_table_keeps_its_index()
    {
        var index = Net.Index;
        Write(transaction => transaction.Create(new Secret { Id = "secret" }));
        Change("n3", node => node with { Status = node.Status with { State = NodeState.Down } });
        Assert.Equal(index, Net.Index);
    }

    [Fact]
    public void Task_is_told_to_stop_after_all_nodes_have_acknowledged_that_it_no_longer_serves()
    {
        var (own, ownSession) = Session("n1");
        var (other, otherSession) = Session("n2");
        _ = own.Next(_tables.Take());
        _ = other.Next(_tables.Take());
        Stop("t1");
        var message = own.Next(_tables.Take())!;
        Assert.Empty(message.Tasks);
        Assert.False(message.Networks.Single().Endpoints["t1"].IsServing);
        Assert.Equal(["t1"], own.Withheld);
        ownSession.Acknowledged = message.NetworksIndex;
        Assert.Null(own.Next(_tables.Take()));
        otherSession.Acknowledged = other.Next(_tables.Take())!.NetworksIndex;
        Assert.Equal(TaskState.Shutdown, own.Next(_tables.Take())!.Tasks.Single().DesiredState);
        Assert.Empty(own.Withheld);
    }

    [Fact]
    public void Unresponsive_node_delays_a_stop_by_at_most_a_second()
    {
        var (own, session) = Session("n1");
        _ = own.Next(_tables.Take());
        Stop("t1");
        session.Acknowledged = own.Next(_tables.Take())!.NetworksIndex;
        Assert.Equal(TimeSpan.FromSeconds(1), _drains.TimeUntilForcedStop(own.Withheld));
        _time.Advance(TimeSpan.FromMilliseconds(999));
        Assert.Null(own.Next(_tables.Take()));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(TaskState.Shutdown, own.Next(_tables.Take())!.Tasks.Single().DesiredState);
    }

    [Fact]
    public void Task_of_a_site_gets_ten_seconds_for_the_requests_in_flight()
    {
        Label(SiteLabels.Name, "web.test");
        var (own, _) = Session("n1");
        _ = own.Next(_tables.Take());
        Stop("t1");
        _ = own.Next(_tables.Take());
        Assert.Equal(TimeSpan.FromSeconds(10), _drains.TimeUntilForcedStop(own.Withheld));
    }

    [Theory]
    [InlineData(25, true)]
    [InlineData(60, false)]
    public void Task_of_a_site_waits_for_its_requests_up_to_its_stop_grace_period(int seconds, bool haveEnded)
    {
        Label(SiteLabels.Name, "web.test");
        var task = _store.View.Tasks.Find("t1")!;
        var spec = task.Spec with { Container = task.Spec.Container with { StopGracePeriod = TimeSpan.FromMinutes(1) } };
        Write(transaction => transaction.Update(task with { Spec = spec }));
        var ((own, _), (_, proxy)) = (Session("n1"), Session("n2"));
        _ = own.Next(_tables.Take());
        Stop("t1");
        _ = own.Next(_tables.Take());
        proxy.SetBusyTasks(["t1"]);

        _time.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.Null(own.Next(_tables.Take()));
        _time.Advance(TimeSpan.FromSeconds(1));
        proxy.SetBusyTasks(haveEnded ? [] : ["t1"]);

        Assert.Equal(TaskState.Shutdown, own.Next(_tables.Take())!.Tasks.Single().DesiredState);
    }

    [Fact]
    public void Task_is_gone_when_it_is_given_up_on_a_node_that_is_down_and_not_before()
    {
        Assert.Empty(GoneAfter(() => Stop("t1")));
        Assert.Empty(GoneAfter(() => Change("n2", node => node with { Status = node.Status with { State = NodeState.Down } })));
        Assert.Equal(["t2"], GoneAfter(() => Stop("t2")));
    }

    [Fact]
    public void Label_keeps_the_connections_of_running_tasks_until_it_is_removed()
    {
        Label("swarm.connections", "keep");
        Change("n2", node => node with { Status = node.Status with { State = NodeState.Down } });
        Assert.Empty(GoneAfter(() => Stop("t2")));
        Assert.Equal(["t2"], GoneAfter(() => Label("swarm.connections", "abort")));
    }

    [Fact]
    public void Replica_on_a_node_that_is_down_is_left_to_the_probes_of_the_others_however_long_that_lasts()
    {
        Change("n2", node => node with { Status = node.Status with { State = NodeState.Down, Since = _store.View.Now } });

        Assert.Empty(GoneAfter(() => RunFor(new LossLoop(), 3600)));
        Assert.Equal((false, true), (Net.Endpoints["t1"].IsSilent, Net.Endpoints["t2"].IsSilent));
        Label("swarm.connections", "keep");
        Assert.False(Net.Endpoints["t2"].IsSilent);
    }

    [Fact]
    public void Task_ranks_behind_those_of_its_service_that_run_or_have_a_lower_slot()
    {
        var waiting = Task("new", "n3", "") with { Status = new() { State = TaskState.Assigned } };
        Write(transaction => transaction.Create(waiting with { Slot = 9 }).Create(waiting with { Id = "next", Slot = 10 }));
        Write(transaction => transaction.Create(waiting with { Id = "single", ServiceId = "db", Slot = 12 }));
        Stop("t1");

        var message = Session("n3").Item1.Next(_tables.Take())!;

        Assert.Equal([("new", 1), ("next", 2), ("single", 0)], message.Tasks.Select(task => task.Id).Zip(message.Ranks));
    }

    [Fact]
    public void Node_is_lost_after_a_minute_and_for_a_returning_node_a_minute_after_its_return()
    {
        MakeJobs();
        var loop = new LossLoop();
        foreach (var id in (string[])["n1", "n2"])
        {
            Change(id, node => node with { Status = node.Status with { State = NodeState.Down, Since = _store.View.Now } });
        }

        Assert.Empty(GoneAfter(() => Pass(59), "n3"));
        Assert.Equal(["t1", "t2"], GoneAfter(() => Pass(1), "n3"));
        Pass(3600);
        var cutOff = Net with { Peers = Net.Peers.SetItem("n2", Net.Peers["n2"] with { LostAt = null }) };
        Change("n1", node => node with { Status = Node("n1").Status with { Since = _store.View.Now } });
        Assert.Empty(GoneTasks.Between(cutOff, Net, "n1"));
        Assert.Empty(GoneAfter(() => Pass(59)));

        var before = Net;
        Assert.Equal(["t2"], GoneAfter(() => Pass(1)));
        Assert.Empty(GoneTasks.Between(before, Net, "n3"));

        void Pass(int seconds) => RunFor(loop, seconds);
    }

    [Fact]
    public void New_leader_lets_the_nodes_register_before_it_declares_one_lost()
    {
        MakeJobs();
        Change("n2", node => node with { Status = node.Status with { State = NodeState.Down, Since = _store.View.Now } });
        _time.Advance(TimeSpan.FromMinutes(10));
        var loop = new LossLoop();

        Assert.Empty(GoneAfter(() => RunFor(loop, LossLoop.FirstWait.Seconds - 1)));
        Assert.Equal(["t2"], GoneAfter(() => RunFor(loop, 1)));
    }

    [Fact]
    public void Stop_does_not_wait_for_nodes_that_are_down()
    {
        var (own, session) = Session("n1");
        _ = own.Next(_tables.Take());
        Change("n2", node => node with { Status = node.Status with { State = NodeState.Down } });
        Stop("t1");
        session.Acknowledged = own.Next(_tables.Take())!.NetworksIndex;
        Assert.Equal(TaskState.Shutdown, own.Next(_tables.Take())!.Tasks.Single().DesiredState);
    }

    [Fact]
    public void New_session_also_delays_stops_but_not_of_tasks_without_networks()
    {
        Write(transaction => transaction.Create(Task("bare", "n1", "")));
        Stop("t1");
        Stop("bare");
        var (own, _) = Session("n1");
        var message = own.Next(_tables.Take())!;
        Assert.Equal([("bare", TaskState.Shutdown), ("t1", TaskState.Running)], message.Tasks.Select(task => (task.Id, task.DesiredState)));
    }

    [Fact]
    public void Unhealthy_task_keeps_its_address_but_does_not_serve()
    {
        var task = _store.View.Tasks.Find("t1")!;
        Write(transaction => transaction.Update(task with { Status = task.Status with { Obstacle = TaskObstacle.Unhealthy } }));

        Assert.False(Net.Endpoints["t1"].IsServing);
        Assert.True(Net.Endpoints["t2"].IsServing);
    }

    /// <summary>No node probes the tasks of jobs.</summary>
    private void MakeJobs() =>
        Write(all => _store.View.Tasks.Aggregate(all, (transaction, task) => transaction.Update(task with { JobIteration = 1 })));

    private List<string> GoneAfter(Action change, string observer = "n1")
    {
        var before = Net;
        change();
        return [.. GoneTasks.Between(before, Net, observer).Select(gone => gone.Key)];
    }

    private void RunFor(LossLoop loop, int seconds)
    {
        loop.Reset(_store.View, TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(seconds));
        var batch = new ChangeBatch(StoreTransaction.MaxChanges);
        loop.Decide(_store.View, batch, _store.View.Now, TimeSpan.FromSeconds(seconds));
        if (!batch.IsEmpty)
        {
            Write(_ => batch.Transaction);
        }
    }

    private void Label(string name, string value)
    {
        var web = _store.View.Services.Find("web")!;
        var annotations = web.Spec.Annotations with { Labels = web.Spec.Annotations.Labels.SetItem(name, value) };
        Write(transaction => transaction.Update(web with { Spec = web.Spec with { Annotations = annotations } }));
    }

    private (AssignmentSet, NodeSession) Session(string nodeId) =>
        (new AssignmentSet(nodeId, _tables, _drains), _sessions.Open("s-" + nodeId, nodeId));

    private static NetworkChange Wire(NetworkChange change) => Codec.Deserialize<NetworkChange>(Codec.Serialize(change));

    private static Node Node(string id) =>
        new()
        {
            Id = id,
            Status = new NodeStatus { State = NodeState.Ready, Address = "10.0.0." + id[1..] },
        };

    private static SwarmTask Task(string id, string nodeId, string address) =>
        new()
        {
            Id = id,
            Name = "web." + id,
            ServiceId = "web",
            NodeId = nodeId,
            DesiredState = TaskState.Running,
            Status = new TaskStatus { State = TaskState.Running },
            Networks = address.Length == 0 ? [] : [new NetworkAttachment { NetworkId = "net", Addresses = [address] }],
        };

    private void Stop(string id) =>
        Write(transaction => transaction.Update(_store.View.Tasks.Find(id)! with { DesiredState = TaskState.Shutdown }));

    private void Change(string nodeId, Func<Node, Node> change) =>
        Write(transaction => transaction.Update(change(_store.View.Nodes.Find(nodeId)!)));

    private void Write(Func<StoreTransaction, StoreTransaction> change) =>
        Assert.True(_store.CommitAsync(change(new StoreTransaction()), None).Result.IsCommitted);

    /// <summary>Runs an action in the thread that completes an awaited operation.</summary>
    private sealed class Interception(Action act) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => act();
    }
}
