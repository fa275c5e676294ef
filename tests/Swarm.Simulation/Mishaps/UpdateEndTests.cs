using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>An update completes when its slots run it, fails when its tasks do, and otherwise takes the time that it needs.</summary>
public sealed class UpdateEndTests : MishapTest
{
    [Fact]
    public void An_update_that_continues_completes_only_when_its_image_has_arrived()
    {
        Deploy(Web with { Replicas = 3, Update = OneByOne with { FailureAction = FailureAction.Continue } });
        BreakPulls(Next);
        UpdateTo(Next);
        Run(25);
        Assert.Equal("update is waiting for new tasks that run: 3 of 3 have failed", Status.Message);
        BreakPulls();
        Run(120);
        AssertServing(3, Next);
        Assert.Equal(("update completed", 2), (Status.Message, FewestServing));
    }

    [Fact]
    public void A_program_that_always_ends_is_updated_on_all_nodes()
    {
        var task = Web.Task with { Restart = new() { Delay = TimeSpan.FromSeconds(10) } };
        User.Create(Operator.WithImage(Web with { Mode = ServiceMode.Global, Task = task }, SimulatedImages.Brief));
        Run(30);
        UpdateTo(SimulatedImages.Brief + ":2");
        Run(90);
        Assert.Equal("update completed", Status.Message);
        Assert.All(Tasks.Where(one => one.DesiredState <= TaskState.Running), one => Assert.EndsWith(":2", one.Spec.Container.Image));
    }

    [Fact]
    public void A_server_that_ends_with_status_0_fails_its_update()
    {
        Deploy(Web);
        UpdateTo(SimulatedImages.Brief);
        Run(90);
        Assert.Equal((UpdateState.Paused, 5), (Status.State, FewestServing));
    }

    [Theory]
    [InlineData(1, 20, 5)]
    [InlineData(3, 20, 5)]
    [InlineData(3, 0, 60)]
    public void A_crash_within_the_delay_or_the_monitor_period_costs_one_slot_and_is_rolled_back(int replicas, int delay, int monitor)
    {
        Deploy(
            Web with
            {
                Replicas = (ulong)replicas,
                Update = RollsBack with { Delay = TimeSpan.FromSeconds(delay), Monitor = TimeSpan.FromSeconds(monitor) },
            }
        );
        UpdateTo(SimulatedImages.Leaking);
        Run(90);
        AssertServing(replicas, SimulatedImages.Slow);
        Assert.Equal(replicas - 1, Serving.Count(task => Originals.Contains(task.Id)));
    }

    [Fact]
    public void A_task_that_keeps_crashing_after_its_watch_fails_the_update()
    {
        Deploy(Web with { Update = RollsBack with { Delay = TimeSpan.FromSeconds(8) } });
        UpdateTo(SimulatedImages.Leaking);
        Run(150);
        AssertServing(6, SimulatedImages.Slow);
    }

    [Theory]
    [InlineData(30, 0)]
    [InlineData(0, 30)]
    public void Versions_that_are_replaced_together_never_serve_together(int pull, int stop)
    {
        Deploy(Web with { Update = new() });
        (Workers[0].Executor.PullSeconds, Workers[0].Executor.StopTime) = (pull, TimeSpan.FromSeconds(stop));
        Update(spec => Operator.WithImage(spec, Next) with { Replicas = 9 });
        Run(20);
        Assert.Equal(pull > 0 ? 6 : 2, CountOf(SimulatedImages.Slow));
        Assert.False(World.Run(TimeSpan.FromSeconds(60), () => CountOf(Next) > 0 && CountOf(SimulatedImages.Slow) > 0));
        AssertServing(9, Next);
    }

    [Theory]
    [InlineData(100, 0)]
    [InlineData(0, 100)]
    public void Received_data_and_a_grace_period_count_as_progress(int pull, int stop)
    {
        var task = Web.Task with { Container = Web.Task.Container with { StopGracePeriod = TimeSpan.FromMinutes(2) } };
        Deploy(Operator.WithLabel(Web, "swarm.update.timeout", "30s") with { Replicas = 1, Task = task, Update = RollsBack });
        Workers.ForEach(machine => (machine.Executor.PullSeconds, machine.Executor.StopTime) = (pull, TimeSpan.FromSeconds(stop)));
        UpdateTo(Next);
        Run(150);
        AssertServing(1, Next);
        Assert.Equal("update completed", Status.Message);
    }

    [Fact]
    public void A_pinned_task_follows_when_its_node_returns_after_the_deadline()
    {
        Deploy(Operator.WithLabel(Operator.WithConstraint(Web, "node.id==node1"), "swarm.update.timeout", "30s") with { Replicas = 1 });
        Begin(Outage.Cut, Workers[0]);
        Run(10);
        UpdateTo(Next);
        Run(120);
        Assert.Equal("update is waiting for node node1, which is down or paused", Status.Message);
        Heal(Workers[0]);
        Run(30);
        AssertServing(1, Next);
    }

    [Theory]
    [InlineData(false, "update paused due to a task that did not start within 30s: waiting for a node: no suitable node")]
    [InlineData(true, "update is waiting for node node1, which is down or paused")]
    public void An_absent_node_that_the_update_excludes_is_awaited_only_for_its_data(bool hasVolume, string message)
    {
        DeployOnFirstWorker(hasVolume);
        Begin(Outage.Cut, Workers[0]);
        Run(10);
        Update(spec => Operator.WithConstraint(spec, hasVolume ? "node.id==node2" : "node.id==typo"));
        Run(120);
        Assert.StartsWith(message, Status.Message);
    }

    [Fact]
    public void An_update_waits_for_the_copy_of_a_volume_while_the_old_task_serves()
    {
        DeployOnFirstWorker(hasVolume: true);
        Update(spec => Operator.WithConstraint(spec, "node.id==node2"));
        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => Service.Update?.Wait == UpdateObstacle.VolumeMove));
        Assert.Equal(TaskState.Running, Assert.Single(Tasks).DesiredState);
    }

    [Fact]
    public void A_mistyped_constraint_is_rolled_back_although_the_only_task_is_on_a_paused_node()
    {
        Deploy(Operator.WithLabel(Web, "swarm.update.timeout", "30s") with { Replicas = 1, Update = RollsBack });
        User.Set(Home, NodeAvailability.Pause);
        Update(spec => Operator.WithConstraint(spec, "node.id==typo"));
        Run(60);
        Assert.Equal(UpdateState.RollbackCompleted, Status.State);
        Assert.EndsWith("none meets node.id==typo", Status.Message);
        AssertUntouched();
    }

    [Fact]
    public void A_mistyped_constraint_keeps_its_deadline_when_all_tasks_have_ended_for_good()
    {
        var task = Web.Task with { Restart = new() { Condition = RestartCondition.None } };
        Deploy(Operator.WithLabel(Web, "swarm.update.timeout", "30s") with { Mode = ServiceMode.Global, Task = task });
        Update(spec => Operator.WithConstraint(spec, "node.id==typo"));
        Run(5);
        Serving.ForEach(Crash);
        Run(60);
        Assert.StartsWith(
            "update paused due to a task that did not start within 30s: waiting for a node: no suitable node",
            Status.Message
        );
    }

    [Fact]
    public void A_program_that_always_ends_is_updated_after_a_bad_version_and_with_a_long_delay()
    {
        User.Create(
            Operator.WithImage(
                Web with
                {
                    Replicas = 2,
                    Update = OneByOne with { Delay = TimeSpan.FromSeconds(20) },
                },
                SimulatedImages.Brief
            )
        );
        Run(30);
        UpdateTo(SimulatedImages.Broken);
        Run(30);
        UpdateTo(SimulatedImages.Brief + ":2");
        Run(120);
        Assert.Equal("update completed", Status.Message);
    }

    [Fact]
    public void An_update_whose_way_back_has_lost_its_secret_is_paused()
    {
        Deploy(User.WithSecret(Web with { Replicas = 1, Update = RollsBack }, "old"));
        Update(spec => Operator.WithImage(User.WithSecret(spec, "new"), SimulatedImages.Unhealthy));
        Run(3);
        World.Call(() => World.Write(new Store.StoreTransaction().Delete(World.Store.View.Secrets.Find("old")!)));
        Run(30);
        Assert.EndsWith("so it cannot be rolled back", Status.Message);
    }

    [Fact]
    public void A_long_monitor_period_does_not_use_up_the_deadline()
    {
        Deploy(
            Operator.WithLabel(Web, "swarm.update.timeout", "30s") with
            {
                Replicas = 3,
                Update = RollsBack with { Monitor = TimeSpan.FromMinutes(2) },
            }
        );
        UpdateTo(Next);
        Run(80);
        Begin(Outage.Power, Workers.First(machine => machine.Executor.Serving.Any(task => task.Revision == 1)));
        Run(120);
        AssertServing(3, Next);
    }

    [Fact]
    public void A_tolerated_slot_keeps_its_revision_until_the_next_request()
    {
        Deploy(Web with { Mode = ServiceMode.Global, Update = OneByOne with { MaxFailureRatio = 0.4 } });
        Workers[0].Executor.CannotPull = image => image == Next;
        UpdateTo(Next);
        Run(60);
        BreakPulls();
        Serving.ForEach(Crash);
        Run(120);
        Assert.Equal(("update completed, but 1 of 3 new tasks failed", 1), (Status.Message, CountOf(SimulatedImages.Slow)));
        Update(spec => spec);
        Run(30);
        AssertServing(3, Next);
    }

    [Fact]
    public void An_old_task_that_has_ended_for_good_does_not_fail_a_rollback()
    {
        Deploy(Web with { Replicas = 2, Task = Web.Task with { Restart = new() { Condition = RestartCondition.None } } });
        UpdateTo(SimulatedImages.Broken);
        Run(20);
        Crash(Assert.Single(Serving));
        Run(5);
        RollBack();
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
        Assert.Equal(UpdateState.RollbackCompleted, Status.State);
    }

    private void DeployOnFirstWorker(bool hasVolume)
    {
        var data = new Mount
        {
            Type = MountType.Volume,
            Source = "data",
            Target = "/data",
        };
        var task = Web.Task with { Container = Web.Task.Container with { Mounts = hasVolume ? [data] : [] } };
        var spec = Operator.WithConstraint(Web with { Replicas = 1, Task = task }, "node.id==node1");
        Deploy(Operator.WithLabel(spec, "swarm.update.timeout", "30s"));
    }
}
