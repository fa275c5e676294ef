using Swarm.Model;
using Swarm.Simulation.World;
using static Swarm.Simulation.World.RoomWorkload;

namespace Swarm.Simulation.Mishaps;

/// <summary>Which room a slot keeps, and which task gets the room that is free.</summary>
public sealed class KeptRoomTests : RoomTest
{
    private Machine First => World.Machines[0];

    [Theory]
    [InlineData(ServiceMode.Replicated, false)]
    [InlineData(ServiceMode.Replicated, true)]
    [InlineData(ServiceMode.Global, false)]
    [InlineData(ServiceMode.Global, true)]
    public void A_slot_keeps_its_room_through_a_crash_an_election_and_a_reboot(ServiceMode mode, bool isPort)
    {
        var (owner, rival) = isPort
            ? (WithHostPort(Spec("db", 1, 0)), WithHostPort(Spec("rival", 1, 0)))
            : (Spec("db", 1, 60), Spec("rival", 1, 70));
        OpenNodes(1);
        Create(owner with { Mode = mode }, rival with { Mode = ServiceMode.Global });

        Crash(Assert.Single(Serving));
        Assert.True(World.Run(TimeSpan.FromSeconds(5), () => Tasks.Any(task => task.Restarts == 1)));
        World.Lead(1);
        Run(10);
        Assert.Equal("db", Assert.Single(Serving).ServiceName);

        Interrupt(Outage.Power, 60, First);
        Assert.Equal("db", Assert.Single(Serving).ServiceName);

        First.ShutDown();
        Interrupt(Outage.Power, 60, First);
        Assert.Equal("db", Assert.Single(Serving).ServiceName);
    }

    [Fact]
    public void A_database_runs_again_when_its_node_is_the_last_to_return()
    {
        Create(Spec("db", 1, 60, "data"), Spec("web", 13, 21));
        var (home, layout) = (World.Machines.Single(machine => machine.Id == ServingOf("db")[0].NodeId), LayoutOf("web"));
        Begin(Outage.Power, World.Machines);
        Run(10);
        Heal([.. World.Machines.Except([home])]);
        Interrupt(Outage.Power, 120, home);
        Assert.Single(ServingOf("db"));
        Assert.Equal(layout, LayoutOf("web"));
    }

    [Fact]
    public void A_slot_that_will_not_restart_frees_its_room()
    {
        var once = Spec("once", 1, 60);
        OpenNodes(1);
        Create(once with { Task = once.Task with { Restart = new() { Condition = RestartCondition.None } } }, Spec("next", 1, 60));
        Crash(Assert.Single(Serving));
        Run(5);
        Assert.Equal("next", Assert.Single(Serving).ServiceName);
    }

    [Fact]
    public void A_slot_that_is_removed_while_its_node_is_off_frees_its_room()
    {
        OpenNodes(1);
        Create(Spec("db", 1, 60), Spec("next", 1, 60));
        First.ShutDown();
        Scale("db", 0);
        Interrupt(Outage.Power, 5, First);
        Assert.Equal("next", Assert.Single(Serving).ServiceName);
    }

    [Fact]
    public void A_slot_frees_its_room_on_a_node_that_has_stopped_suiting_it()
    {
        OpenNodes(1);
        User.Label(First, "disk", "ssd");
        Create(Operator.WithConstraint(Spec("db", 1, 60), "node.labels.disk==ssd"), Spec("next", 1, 60));
        First.ShutDown();
        User.Label(First, "disk", "slow");
        Interrupt(Outage.Power, 5, First);
        Assert.Equal("next", Assert.Single(Serving).ServiceName);
    }

    [Fact]
    public void A_slot_restarts_while_the_successor_of_a_neighbour_pulls_its_image()
    {
        OpenNodes(1);
        Create(Spec("db", 1, 50), Spec("web", 1, 40));
        First.Executor.PullSeconds = 120;
        UpdateTo("image:2");
        Run(2);
        Crash(Assert.Single(ServingOf("db")));
        Run(5);
        Assert.Equal(First.Id, Tasks.Single(task => task.Restarts == 1).NodeId);
    }

    [Fact]
    public void A_slot_keeps_its_room_if_it_crashes_beside_a_successor_that_then_fails()
    {
        OpenNodes(1);
        Create(Spec("web", 1, 60), On(First, Spec("rival", 1, 70)));
        First.Executor.PullSeconds = 20;
        UpdateTo(SimulatedImages.Missing);
        Run(2);
        Crash(Assert.Single(Serving));
        Run(90);
        Assert.Equal("web", Assert.Single(Serving).ServiceName);
    }

    [Theory]
    [InlineData(45, 2)]
    [InlineData(60, 1)]
    public void Slots_that_grow_together_keep_their_room_for_a_rollback(int percent, int fitting)
    {
        var web = Spec("web", 2, 30) with { Update = new() { Parallelism = 0 } };
        OpenNodes(1);
        Create(web, Spec("rival", 1, 41));
        Update(_ => web with { Task = Spec("web", 2, percent).Task });
        Run(20);
        Assert.Equal(fitting, ServingOf("web").Count);
        RollBack();
        Run(30);
        Assert.Equal(2, ServingOf("web").Count);
    }

    [Fact]
    public void On_a_node_that_returns_with_less_memory_the_task_with_data_stays()
    {
        OpenNodes(1);
        Create(Spec("db", 1, 30, "data"), Spec("web", 1, 60));
        First.ShutDown();
        First.Executor.MemoryBytes = 6L << 30;
        Interrupt(Outage.Power, 5, First);
        Assert.Equal("db", Assert.Single(Serving).ServiceName);
    }

    [Fact]
    public void A_new_database_keeps_its_turn_while_the_nodes_are_asked_for_its_volume()
    {
        User.Create(Spec("db", 1, 60, "data"));
        Create(Spec("web", 12, 21));
        Assert.Equal(13, Serving.Count);
    }

    [Fact]
    public void A_drain_does_not_fill_the_node_to_which_a_volume_moves()
    {
        OpenNodes(1);
        Create(Spec("db", 1, 60, "data"), Spec("web", 1, 30));
        OpenNodes(2);
        Create(On(Workers[0], Spec("tied", 1, 30)));
        User.Set(First, NodeAvailability.Drain);
        Run(60);
        Assert.Equal([0, 1, 0, 0], LayoutOf("db"));
    }

    [Fact]
    public void A_task_follows_its_volume_before_another_that_needs_the_same_node()
    {
        OpenNodes(1);
        Create(Spec("db", 1, 60, "data"));
        OpenNodes(2);
        User.Set(First, NodeAvailability.Drain);
        Assert.True(World.Run(TimeSpan.FromSeconds(10), () => World.Store.View.Volumes.Single().Move is not null));
        Create(On(Workers[0], Spec("rival", 1, 70)));
        Run(60);
        Assert.Equal([0, 1, 0, 0], LayoutOf("db"));
    }

    [Fact]
    public void A_task_whose_move_fails_keeps_the_room_beside_its_data()
    {
        OpenNodes(1);
        Create(Spec("web", 1, 60, "data"), On(First, Spec("rival", 1, 70)));
        OpenNodes(2);
        Update(spec => On(Workers[0], spec));
        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => Serving.Count == 0));
        Begin(Outage.Power, Workers[0]);
        Run(60);
        Update(spec => Operator.WithConstraint(spec));
        Run(60);
        Assert.Equal([1, 0, 0, 0], LayoutOf("web"));
    }

    [Fact]
    public void A_global_service_keeps_its_room_through_a_reboot_while_its_update_is_stuck()
    {
        var web = Spec("web", 1, 60) with { Mode = ServiceMode.Global };
        Create(web, Spec("rival", 1, 70));
        Update(_ => web with { Task = Spec("web", 1, 200).Task });
        Run(20);
        First.ShutDown();
        Interrupt(Outage.Power, 5, First);
        Assert.Equal([1, 1, 1, 1], LayoutOf("web"));
    }

    [Fact]
    public void Each_service_gets_one_replica_before_any_gets_a_second()
    {
        OpenNodes(0);
        Create(Spec("a", 3, 30), Spec("b", 3, 30), Spec("c", 3, 30));
        OpenNodes(1);
        Run(5);
        Assert.Equal(["a", "b", "c"], Serving.Select(task => task.ServiceName).Order());
    }

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void A_returning_node_is_not_filled_before_a_new_task_that_needs_it(ServiceMode mode)
    {
        Create(Spec("web", 12, 21));
        Begin(Outage.Cut, First);
        Run(20);
        Scale("web", 20);
        Create(On(First, Spec("tied", 1, 70) with { Mode = mode }));
        Interrupt(Outage.Cut, 1, First);
        Assert.Single(ServingOf("tied"));
        Assert.Equal([1, 4, 4, 4], LayoutOf("web"));
    }

    [Fact]
    public void A_task_that_cannot_fit_keeps_no_other_off_its_node()
    {
        OpenNodes(1);
        Create(Spec("db", 1, 50), On(First, Spec("tied", 1, 70)), Spec("web", 2, 21));
        Assert.Equal(2, ServingOf("web").Count);
    }
}
