using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>Each slot has the revision that an update gave it, and a rollback goes to one that worked.</summary>
public sealed class SlotRevisionTests : MishapTest
{
    [Fact]
    public void A_version_that_failed_and_then_runs_well_is_the_one_for_scaling_and_rollbacks()
    {
        Deploy(Web with { Replicas = 1 });
        BreakStarts(Next);
        UpdateTo(Next);
        Run(10);
        Assert.Equal(UpdateState.Paused, Status.State);
        BreakStarts();
        Run(70);
        Scale(3);
        Run(20);
        AssertServing(3, Next);
        UpdateTo(Third);
        Run(60);
        RollBack();
        Run(60);
        AssertServing(3, Next);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_returns_and_fails_once_does_not_undo_a_completed_update(bool isLabelled)
    {
        Deploy(Web with { Mode = ServiceMode.Global, Update = RollsBack });
        Begin(Outage.Cut, Workers[0]);
        Run(10);
        UpdateTo(Next);
        Run(60);
        if (isLabelled)
        {
            Update(spec => Operator.WithLabel(spec, "team", "a"));
        }

        var status = Service.UpdateStatus;
        BreakStarts(Next);
        Heal(Workers[0]);
        Run(10);
        BreakStarts();
        Run(60);
        AssertServing(3, Next);
        Assert.True(Codec.AreEqual(status, Service.UpdateStatus));
    }

    [Fact]
    public void A_version_that_fits_no_node_replaces_none_that_fails_for_a_while()
    {
        Deploy(Web with { Replicas = 3 });
        Update(spec => spec with { Task = spec.Task with { Reservations = new() { MemoryBytes = 900L << 30 } } });
        BreakStarts(SimulatedImages.Slow);
        Serving.ForEach(Crash);
        Run(15);
        BreakStarts();
        Scale(4);
        Run(30);
        AssertServing(4, SimulatedImages.Slow);
    }

    [Fact]
    public void An_update_repairs_a_slot_whose_image_died_with_its_node()
    {
        Deploy(Web with { Replicas = 1 });
        BreakPulls(SimulatedImages.Slow);
        Begin(Outage.Power, Home);
        Run(25);
        UpdateTo(Next);
        Run(30);
        AssertServing(1, Next);
        Assert.Equal(UpdateState.Completed, Status.State);
    }

    [Theory]
    [InlineData(UpdateOrder.StopFirst)]
    [InlineData(UpdateOrder.StartFirst)]
    public void A_slow_update_repairs_a_stable_version_that_keeps_crashing(UpdateOrder order)
    {
        Deploy(
            Web with
            {
                Replicas = 1,
                Task = Web.Task with { Restart = new() { Delay = TimeSpan.FromSeconds(1) } },
                Update = OneByOne with { Order = order },
            }
        );
        BreakStarts(SimulatedImages.Slow);
        Serving.ForEach(Crash);
        Run(5);
        UpdateTo(Next);
        Run(30);
        AssertServing(1, Next);
    }

    [Fact]
    public void A_slot_that_the_update_has_not_reached_restarts_with_its_own_version()
    {
        Deploy(Web with { Replicas = 3, Update = OneByOne with { Delay = TimeSpan.FromMinutes(2) } });
        UpdateTo(Next);
        Run(150);
        Crash(Serving.Single(task => Originals.Contains(task.Id)));
        Run(30);
        Assert.Equal((1, 2), (CountOf(SimulatedImages.Slow), CountOf(Next)));
    }

    [Fact]
    public void An_unchanged_deployment_keeps_the_target_of_a_rollback()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(Next);
        Run(120);
        Update(spec => spec with { Update = OneByOne });
        RollBack();
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void A_second_rollback_does_not_return_to_a_version_that_never_worked()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(SimulatedImages.Broken);
        Run(20);
        RollBack();
        Run(30);
        RollBack();
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void Scaling_down_a_paused_update_keeps_the_stable_task()
    {
        Deploy(Web with { Replicas = 2 });
        UpdateTo(SimulatedImages.Crashing);
        Run(20);
        Assert.True(World.Run(TimeSpan.FromSeconds(20), () => Tasks.Count(task => task.Status.State == TaskState.Running) == 2));
        Scale(1);
        Run(20);
        Assert.Contains(Assert.Single(Serving).Id, Originals);
    }

    [Fact]
    public void Scaling_to_zero_and_back_keeps_the_numbers_of_the_slots()
    {
        Deploy(Web with { Replicas = 3 });
        Workers.ForEach(machine => machine.Executor.StopTime = TimeSpan.FromSeconds(5));
        Scale(0);
        Run(1);
        Scale(3);
        Run(30);
        Assert.Equal([1UL, 2, 3], Serving.Select(task => task.Slot).Order().ToList());
    }

    [Fact]
    public void A_short_outage_of_the_old_tasks_does_not_end_a_pause()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        BreakStarts(Next);
        UpdateTo(Next);
        Run(10);
        BreakStarts();
        Run(60);
        Interrupt(Outage.Cut, 6, Workers[1..]);
        Assert.Equal((UpdateState.Paused, 2), (Status.State, CountOf(SimulatedImages.Slow)));
    }

    [Fact]
    public void An_old_task_that_breaks_during_the_first_pull_is_updated_first()
    {
        Deploy(Web with { Replicas = 3 });
        Workers.ForEach(machine => machine.Executor.PullSeconds = 5);
        UpdateTo(Next);
        Run(2);
        BreakStarts(SimulatedImages.Slow);
        Crash(Serving.Single(task => task.Slot == 3));
        Run(90);
        AssertServing(3, Next);
        Assert.Equal(2, FewestServing);
    }

    [Fact]
    public void A_global_service_moves_to_a_node_that_meets_its_new_constraint_only_later()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        User.Set(World.Machines[0], NodeAvailability.Pause);
        Update(spec => Operator.WithConstraint(spec, "node.id==node0"));
        Run(20);
        User.Set(World.Machines[0], NodeAvailability.Active);
        Run(40);
        Assert.Equal("node0", Assert.Single(Serving).NodeId);
    }

    [Fact]
    public void A_release_that_a_stuck_rollback_was_to_leave_is_not_the_target_of_the_next()
    {
        Deploy(Web with { Replicas = 1, Update = RollsBack });
        UpdateTo(Next);
        Run(30);
        BreakPulls(SimulatedImages.Slow);
        RollBack();
        Run(20);
        BreakPulls();
        UpdateTo(SimulatedImages.Broken);
        Run(40);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void A_failed_hotfix_during_a_rollback_does_not_return_to_the_release_that_was_left()
    {
        Deploy(Web with { Replicas = 1, Update = RollsBack, Rollback = OneByOne with { Monitor = TimeSpan.FromMinutes(5) } });
        UpdateTo(Next);
        Run(30);
        RollBack();
        Run(30);
        UpdateTo(SimulatedImages.Broken);
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }
}
