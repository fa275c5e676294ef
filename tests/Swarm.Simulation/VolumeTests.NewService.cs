using Swarm.Model;
using Swarm.Rpc;
using static Swarm.Simulation.World.VolumeWorkload;

namespace Swarm.Simulation;

/// <summary>How a new service finds data that exists already.</summary>
public sealed partial class VolumeTests
{
    [Fact]
    public void A_new_service_waits_for_a_choice_if_several_nodes_have_data()
    {
        _world.Machines[1].Volumes.Mount("data").Orders = 3;
        _world.Machines[2].Volumes.Mount("data").Orders = 7;
        _world.Checks.Volumes.AreEnforced = false;

        Apply(Db);

        Waits("several copies could be its data");
        Waits("node1 (0 kB, last written 1970-01-01 00:00:03Z), node2 (0 kB, last written 1970-01-01 00:00:07Z)");
        Ask(() => _world.Volumes.AdoptAsync("data", "node1", copyId: "", default));
        Assert.Same(_world.Machines[1], Run(Db));
    }

    [Fact]
    public void A_new_service_waits_for_a_ready_node_that_does_not_answer_and_then_finds_its_data()
    {
        var home = _world.Machines[2];
        _world.Checks.Volumes.AreEnforced = false;
        home.Volumes.Mount("data").Orders = 7;
        home.Volumes.Fault = new RpcFault(RpcStatus.Unavailable, "no route");
        _world.Machines[1].Volumes.Mount("found").Orders = 1;

        Apply(Spec("db", 1, "data", "wal"));
        Apply(Spec("other", 1, "found"));
        _world.Run(TimeSpan.FromMinutes(1));

        var waiting = Active("db").Single();
        Assert.Equal("", waiting.NodeId);
        Assert.StartsWith("looking for volume data: waiting for node node2, which may have its data (no route)", waiting.Status.Error);
        Assert.Same(_world.Machines[1], NodeOf("other"));
        Apply(Spec("web", 1));
        _world.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(waiting.Meta, Active("db").Single().Meta);

        home.Volumes.Fault = null;
        Settle();
        Assert.Same(home, NodeOf("db"));
        Assert.Equal("", Active("db").Single().Status.Error);
    }

    [Fact]
    public void An_upgraded_cluster_does_not_wait_for_a_node_that_does_not_answer()
    {
        Ask(() => _world.Volumes.SetPolicyAsync(waits: false, default));
        _world.Machines[2].Volumes.Fault = new RpcFault(RpcStatus.Unavailable, "no route");

        Apply(Db);

        Until(() => Active("db") is [{ Status.State: TaskState.Running }]);
    }

    [Theory]
    [InlineData("drained")]
    [InlineData("down")]
    public void A_new_service_stops_waiting_for_a_node_that_is(string state)
    {
        var silent = _world.Machines[2];
        silent.Volumes.Fault = new RpcFault(RpcStatus.Unavailable, "no route");
        Apply(Db);
        Until(() => Active("db") is [{ Status.Error.Length: > 0 }]);

        if (state == "drained")
        {
            SetAvailability(silent, NodeAvailability.Drain);
        }
        else
        {
            _world.Call(silent.Link.Cut);
        }

        Until(() => Active("db") is [{ Status.State: TaskState.Running }]);
    }

    [Fact]
    public void A_new_service_waits_for_the_data_of_a_removed_one_while_its_node_is_down()
    {
        var home = Run(Db);
        Remove("db");
        Settle();
        _world.Call(home.Link.Cut);
        Until(() => View.Nodes.Find(home.Id)!.Status.State == NodeState.Down);

        Apply(Db);
        _world.Run(TimeSpan.FromMinutes(1));

        Assert.StartsWith($"waiting for volume data: its node {home.Id} is down", Active("db").Single().Status.Error);
        _world.Call(home.Link.Heal);
        Assert.Same(home, Run(Db));
    }
}
