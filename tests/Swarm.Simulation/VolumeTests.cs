using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Simulation.Checks;
using Swarm.Simulation.World;
using Swarm.Store;
using static Swarm.Simulation.World.VolumeWorkload;

namespace Swarm.Simulation;

/// <summary>What happens to services with data. <see cref="VolumeLaws"/> checks the data at every start and stop.</summary>
public sealed partial class VolumeTests
{
    private static readonly ServiceSpec Db = Spec("db", 1, "data"),
        Ring = Spec("ring", 3, "ring-{{.Task.Slot}}");

    private readonly SimulatedCluster _world = new(seed: 1, machines: 4, Scenario.Volumes) { IsFaulty = false };

    public VolumeTests() => Settle();

    private StoreView View => _world.Store.View;

    [Fact]
    public void A_task_returns_to_its_data_although_its_node_is_the_busiest()
    {
        var home = Run(Db);
        Run(On(Spec("other", 5), home));

        _world.Call(() => home.Executor.Kill(Active("db").Single().Id, 1));
        Assert.Same(home, Run(Db));
        Assert.Same(
            home,
            Run(
                Db with
                {
                    Task = Db.Task with { ForceUpdate = 1 },
                    Update = new() { Order = UpdateOrder.StartFirst },
                }
            )
        );
        Apply(Db with { Replicas = 0 });
        Settle();
        Assert.Same(home, Run(Db));
        Remove("db");
        Assert.Same(home, Run(Db));
    }

    [Fact]
    public void Slots_with_data_keep_their_numbers_when_scaled_down_and_up_at_once()
    {
        Run(Ring);
        var before = Active("ring").Select(task => (task.Slot, task.NodeId)).ToList();

        Apply(Ring with { Replicas = 0 });
        Until(() => Active("ring").Count == 0);
        Run(Ring);

        Assert.Equal(before, Active("ring").Select(task => (task.Slot, task.NodeId)));
    }

    [Fact]
    public void A_task_waits_for_its_node_and_says_so()
    {
        var home = Run(Db);

        _world.Call(home.Link.Cut);
        _world.Run(TimeSpan.FromMinutes(1));

        Assert.StartsWith(
            $"waiting for volume data: its node {home.Id} is down; bring the node back",
            Active("db").Single(task => task.NodeId.Length == 0).Status.Error
        );
        Assert.Equal($"the data of volume data is on node {home.Id}, which is down", Assert.Single(Conditions()).Message);
        Assert.StartsWith("bring the node back, or make sure that it is off and ", Assert.Single(Conditions()).Remedy);
        _world.Call(home.Link.Heal);
        Assert.Same(home, Run(Db));
        Assert.Empty(Conditions());
    }

    [Fact]
    public void An_upgraded_cluster_fails_over_advises_the_setting_and_names_the_diverged_copy()
    {
        _world.Checks.Volumes.AreEnforced = false;
        Ask(() => _world.Volumes.SetPolicyAsync(waits: false, default));
        var home = Run(Db);
        Assert.EndsWith("swarm volume policy wait", Assert.Single(Conditions()).Remedy);

        var other = FailOver("db", home);

        Assert.Contains(Conditions(), one => one.Message.Contains($"uses the one on node {other.Id}, and there is another on {home.Id}"));
        Ask(() => _world.Volumes.AdoptAsync("data", home.Id, copyId: "", default));
        Assert.Same(home, Run(Db));
        Assert.Equal([(home.Id, "current"), (other.Id, "aside")], VolumeStatus.Of(View).Select(one => (one.Node, one.State)));
    }

    [Fact]
    public void A_drain_copies_while_the_tasks_run_and_keeps_those_that_share_a_volume_together()
    {
        var home = Run(Spec("db", 1, "data", "wal"));
        Assert.Same(home, Run(Spec("report", 1, "data")));

        SetAvailability(home, NodeAvailability.Drain);
        Until(() => View.Volumes.All(volume => volume.Move is { IsStopping: true }));
        Assert.Equal(2, home.Executor.Running.Count());
        Settle();

        Assert.NotSame(home, NodeOf("db"));
        Assert.Same(NodeOf("db"), NodeOf("report"));
        Assert.Equal([CopyState.SetAside, CopyState.SetAside], home.Volumes.Copies.Select(copy => copy.State));
    }

    [Fact]
    public void A_move_restarts_other_tasks_with_that_name_on_both_nodes_and_keeps_the_copy_that_it_displaces()
    {
        _world.Checks.Volumes.AreEnforced = false;
        var home = Run(Db);
        Run(Spec("web", 1, "data") with { Mode = ServiceMode.Global });
        Until(() => View.Volumes.Single().Others.Length == 3);
        var before = Active("web").ConvertAll(task => task.Id);

        Ask(() => _world.Volumes.MoveAsync("data", "node3", default));
        Settle();

        Assert.Equal([home.Id, "node3"], Active("web").Where(task => !before.Contains(task.Id)).Select(task => task.NodeId).Order());
        Assert.Contains(VolumeStatus.Of(View), one => one.Node == "node3" && one.Note.StartsWith("kept until you discard it"));
    }

    [Theory]
    [InlineData(UpdateOrder.StartFirst)]
    [InlineData(UpdateOrder.StopFirst)]
    public void A_service_that_returns_to_one_replica_keeps_the_data_that_it_last_used(UpdateOrder order)
    {
        _world.Checks.Volumes.AreEnforced = false;
        var first = Run(Db);
        Run(Db with { Replicas = 2 });
        SetAvailability(first, NodeAvailability.Drain);
        _world.Run(TimeSpan.FromMinutes(2));
        SetAvailability(first, NodeAvailability.Active);
        var used = NodeOf("db");

        Assert.Same(
            used,
            Run(
                Db with
                {
                    Task = Db.Task with { ForceUpdate = 1 },
                    Update = new() { Order = order },
                }
            )
        );

        Assert.Equal(used.Id, View.Volumes.Single().NodeId);
    }

    [Fact]
    public void A_changed_constraint_moves_one_replica_at_a_time()
    {
        Run(On(Ring, _world.Machines[0]));

        Apply(On(Ring, _world.Machines[1]));
        Until(() =>
        {
            Assert.InRange(_world.Machines.Sum(machine => machine.Executor.Running.Count()), 2, 3);
            return View.Services.Single().UpdateStatus?.State == UpdateState.Completed;
        });

        Assert.Equal(3, _world.Machines[1].Executor.Running.Count());
    }

    [Fact]
    public void A_drain_keeps_the_task_running_while_the_other_disks_are_full()
    {
        var home = Run(Db);
        var task = Active("db").Single().Id;
        _world.Machines.ForEach(machine => machine.Volumes.IsFull = true);

        SetAvailability(home, NodeAvailability.Drain);

        Assert.EndsWith("no space left on device", Assert.Single(Conditions()).Message);
        Assert.Equal([task], home.Executor.Running);
        _world.Machines[^1].Volumes.IsFull = false;
        Until(() => _world.Machines[^1].Executor.Running.Any());
    }

    [Fact]
    public void A_drain_stops_a_task_that_no_other_node_may_run_at_its_deadline()
    {
        var home = Run(On(Db, _world.Machines[2]));

        SetAvailability(home, NodeAvailability.Drain);
        _world.Run(TimeSpan.FromMinutes(4));
        Assert.Single(home.Executor.Running);
        Until(() => !home.Executor.Running.Any() && Active("db").Single().Status.Error.StartsWith("no suitable node"));
        Assert.Equal("node node2 is drained, but still has the data of volume data", Assert.Single(Conditions()).Message);

        SetAvailability(home, NodeAvailability.Active);
        Assert.Same(home, Run(On(Db, home)));
    }

    [Fact]
    public void Services_that_cannot_share_a_node_keep_separate_volumes_of_one_name()
    {
        _world.Checks.Volumes.AreEnforced = false;
        Run(On(Db, _world.Machines[0]));

        Assert.Same(_world.Machines[1], Run(On(Spec("second", 1, "data"), _world.Machines[1])));

        Assert.Single(View.TasksOnNode("node0"));
        var refusal = Assert.Throws<ControlException>(() => Ask(() => _world.Volumes.MoveAsync("data", "node2", default)));
        Assert.EndsWith("write data@node0 or data@node1", refusal.Message);
    }

    [Fact]
    public void A_request_s_arrival_stays_known_when_the_volume_follows_its_task_and_ends_with_the_next_request()
    {
        var home = Run(Db);
        Ask(() => _world.Volumes.MoveAsync("data", "node3", default));
        Run(Db);
        Run(On(Db, home));
        Assert.Equal((home.Id, "node3"), (View.Volumes.Single().NodeId, View.Volumes.Single().ArrivalNodeId));

        Run(Db);
        Ask(() => _world.Volumes.MoveAsync("data", "node3", default));
        Assert.Equal("", View.Volumes.Single().ArrivalNodeId);
    }

    [Fact]
    public void A_switch_ends_although_the_managers_do_not_know_the_generation_of_its_copy()
    {
        var home = Run(Db);
        var old = home.Volumes.Live("data")!;
        Ask(() => _world.Volumes.MoveAsync("data", _world.Machines.First(machine => machine != home).Id, default));
        Run(Db);
        _world.Checks.Volumes.AreEnforced = false;

        Ask(() => _world.Volumes.AdoptAsync("data", home.Id, copyId: "", default));
        old.Data = (old.Data.Id, 7);

        Assert.Same(home, Run(Db));
        Assert.Equal((8, 8), (View.Volumes.Single().Data!.Generation, old.Data.Generation));
    }

    [Fact]
    public void The_volume_of_a_running_task_is_recorded_after_an_upgrade()
    {
        var labels = Db.Annotations.Labels.Add("swarm.volume", "disposable");
        _world.Checks.Volumes.AreEnforced = false;
        var home = Run(Db with { Annotations = Db.Annotations with { Labels = labels } });
        _world.Machines[3].Volumes.Mount("data").Orders = 1000;

        Run(Db);

        Assert.Equal([(home.Id, "current"), ("node3", "diverged")], VolumeStatus.Of(View).Select(one => (one.Node, one.State)));
        Assert.Contains("local volume data of service db", Assert.Single(Departures.WarningsOf(View, "node3")));
    }

    [Fact]
    public void A_volume_that_an_operator_has_removed_is_forgotten()
    {
        var home = Run(Db);
        Remove("db");
        Settle();
        Assert.Single(View.Volumes);

        home.Volumes.Remove("data");

        Until(() => View.Volumes.Count == 0);
    }

    [Fact]
    public void A_lost_node_is_given_up_on_request_and_its_copy_is_set_aside_when_it_returns()
    {
        var home = Run(Db);
        Assert.Contains(
            "is not lost",
            Assert.Throws<ControlException>(() => Ask(() => _world.Volumes.ReplaceAsync("data", "", null, how: new(), default))).Message
        );
        _world.Call(() => home.PowerCut(losesUnsynced: true));
        Until(() => View.Nodes.Find(home.Id)!.Status.State == NodeState.Down);

        _world.Checks.Volumes.Acknowledged["data"] = 42;
        Ask(() => _world.Volumes.ReplaceAsync("data", "", new MemoryStream(new byte[42]), how: new(), default));
        Until(() => Active("db") is [{ Status.State: TaskState.Running } task] && task.NodeId != home.Id);
        _world.Call(home.Start);
        Settle();

        Assert.Equal(CopyState.SetAside, Assert.Single(home.Volumes.Copies).State);
    }

    [Fact]
    public void A_copy_that_was_set_aside_expires_after_a_week_unless_the_current_one_is_away()
    {
        var home = Run(Db);
        Ask(() => _world.Volumes.MoveAsync("data", "node3", default));
        Settle();
        Age(TimeSpan.FromDays(6));
        Assert.Single(home.Volumes.Copies);

        _world.Call(_world.Machines[3].Link.Cut);
        Age(TimeSpan.FromDays(1));
        Assert.Single(home.Volumes.Copies);

        _world.Call(_world.Machines[3].Link.Heal);
        Until(() => home.Volumes.Copies.Count == 0);

        void Age(TimeSpan time)
        {
            Until(() => View.Volumes.Single().Others.Length == 1);
            var volume = View.Volumes.Single();
            Write(volume with { Others = [volume.Others[0] with { SetAsideAt = volume.Others[0].SetAsideAt - time }] });
            _world.Run(TimeSpan.FromMinutes(2));
        }
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    public void A_rebalance_moves_data_only_on_request(bool withVolumes, int nodes)
    {
        Run(On(Ring, _world.Machines[0]));
        Run(Ring);

        Ask(() => Control.RebalanceAsync("ring", 10, withVolumes, default));
        Settle();

        Assert.Equal(nodes, Active("ring").DistinctBy(task => task.NodeId).Count());
    }

    private static ServiceSpec On(ServiceSpec spec, Machine machine) =>
        spec with
        {
            Task = spec.Task with { Placement = new Placement { Constraints = [$"node.id=={machine.Id}"] } },
        };

    private void Apply(ServiceSpec spec) => _world.Call(() => Deploy(_world, spec));

    /// <summary>Deploys a service, and returns the node of its first slot.</summary>
    private Machine Run(ServiceSpec spec)
    {
        Apply(spec);
        Settle();
        return NodeOf(spec.Annotations.Name);
    }

    private Machine FailOver(string service, Machine home)
    {
        _world.Call(home.Link.Cut);
        Until(() => Active(service).TrueForAll(task => task.Status.State == TaskState.Running && task.NodeId != home.Id));
        _world.Call(home.Link.Heal);
        Settle();
        return NodeOf(service);
    }

    private List<SwarmTask> Active(string service) =>
        [.. View.Tasks.Where(task => task.ServiceName == service && task.DesiredState <= TaskState.Running).OrderBy(task => task.Slot)];

    private Machine NodeOf(string service) => _world.Machines.Single(machine => machine.Id == Active(service)[0].NodeId);

    private void Write(IStoreObject record) => _world.Call(() => _world.Write(new StoreTransaction().Update(record)));

    private void Remove(string service) => Write(View.Services.FindByName(service)! with { PendingDelete = true });

    private void SetAvailability(Machine machine, NodeAvailability availability) =>
        Write(View.Nodes.Find(machine.Id)! with { Spec = new NodeSpec { Availability = availability } });

    private void Ask(Func<Task> request)
    {
        var answer = Task.CompletedTask;
        _world.Call(() => answer = request());
        Until(() => answer.IsCompleted);
        answer.GetAwaiter().GetResult();
    }

    private IReadOnlyList<Condition> Conditions()
    {
        var board = new ConditionBoard(_world.Time);
        _world.Call(() => _world.Track("conditions", new ClusterConditions(_world.Store, board, _world.Time).RunAsync(default)));
        _world.Run(TimeSpan.FromSeconds(5));
        return board.Current;
    }

    private void Settle()
    {
        _world.Run(TimeSpan.FromSeconds(1));
        Until(() => Convergence.Differences(_world).Count == 0);
        _world.Run(TimeSpan.FromSeconds(1));
    }

    private void Until(Func<bool> holds) =>
        Assert.True(_world.Run(TimeSpan.FromMinutes(3), holds), string.Join('\n', Convergence.Differences(_world)));
}
