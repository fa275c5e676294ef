using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>A revision is watched once, and a service keeps its last proven task until another has lasted. Tasks start at once.</summary>
public sealed class WatchOnceTests : MishapTest
{
    private static readonly ServiceSpec Quick = Operator.WithImage(Web, "quick:1");
    private static readonly UpdateConfig StartFirst = OneByOne with { Order = UpdateOrder.StartFirst };

    private TimeSpan LengthOfUpdate => Service.Update!.CompletedAt!.Value - Service.Update.StartedAt;

    [Fact]
    public void Update_watches_only_its_first_task_for_the_monitor_period()
    {
        Deploy(Quick with { Update = OneByOne with { Monitor = TimeSpan.FromSeconds(60) } });
        UpdateTo("quick:2");
        Run(59);
        Assert.Equal(1, CountOf("quick:2"));
        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => CountOf("quick:2") == 6));
        Run(1.1);
        Assert.Equal(UpdateState.Completed, Status.State);
    }

    [Fact]
    public void Release_that_crashes_at_once_only_on_its_last_node_is_paused()
    {
        Deploy(Quick with { Replicas = 3 });
        UpdateTo("quick:2");
        Assert.True(World.Run(TimeSpan.FromSeconds(60), () => CountOf("quick:2") == 3));
        Run(0.5);
        Crash(Serving.MaxBy(task => task.Slot)!);
        Run(1);
        Assert.Equal(UpdateState.Paused, Status.State);
    }

    [Theory]
    [InlineData(false, 1, 4)]
    [InlineData(true, 5, 10)]
    public void Rollback_to_a_stable_revision_is_watched_only_if_it_has_terms_of_its_own(bool hasTerms, double least, double most)
    {
        Deploy(Quick with { Replicas = 2, Rollback = hasTerms ? OneByOne : null });
        UpdateTo("quick:2");
        Run(60);
        RollBack();
        Run(60);

        AssertServing(2, "quick:1");
        Assert.InRange(LengthOfUpdate.TotalSeconds, least, most);
    }

    [Fact]
    public void Rollback_whose_tasks_crash_at_once_keeps_a_task_of_the_release()
    {
        Deploy(Quick);
        UpdateTo("quick:2");
        Run(60);
        RollBack();
        for (var round = 0; round < 100; round++)
        {
            Run(0.7);
            Serving.FindAll(task => task.Spec.Container.Image == "quick:1").ForEach(Crash);
        }

        Assert.Equal(UpdateState.RollbackPaused, Status.State);
        Assert.NotEqual(0, CountOf("quick:2"));
    }

    [Theory]
    [InlineData(1, false, 0.5)]
    [InlineData(3, true, 3)]
    public void Rollback_of_a_paused_update_is_paused_if_its_task_crashes_while_it_is_watched(ulong replicas, bool hasTerms, double uptime)
    {
        Deploy(Quick with { Replicas = replicas, Rollback = hasTerms ? OneByOne : null });
        UpdateTo(SimulatedImages.Broken);
        Run(20);
        RollBack();
        Assert.True(World.Run(TimeSpan.FromSeconds(60), () => CountOf("quick:1") == (int)replicas));
        Run(uptime);
        Crash(Serving.Single(task => !Originals.Contains(task.Id)));
        Run(1);
        Assert.Equal(UpdateState.RollbackPaused, Status.State);
    }

    [Theory]
    [InlineData(SimulatedImages.Crashing, 5)]
    [InlineData(SimulatedImages.Leaking, 15)]
    public void Only_replica_outlives_a_release_that_starts_first_and_crashes_within_the_monitor_period(string image, double monitor)
    {
        Deploy(Quick with { Replicas = 1, Update = StartFirst with { Monitor = TimeSpan.FromSeconds(monitor) } });
        UpdateTo(image);
        Run(60);

        Assert.Equal(UpdateState.Paused, Status.State);
        AssertUntouched();
    }

    [Fact]
    public void Drain_does_not_wait_while_proven_tasks_stay()
    {
        Deploy(Quick);
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(4);

        Assert.Empty(Workers[0].Executor.Running);
        Assert.Equal(6, Serving.Count);
    }

    [Theory]
    [InlineData(UpdateOrder.StopFirst)]
    [InlineData(UpdateOrder.StartFirst)]
    public void Drain_keeps_the_last_proven_task_while_those_that_it_has_moved_crash(UpdateOrder order)
    {
        Workers[1..].ForEach(worker => User.Set(worker, NodeAvailability.Pause));
        Deploy(Quick with { Replicas = 3, Update = OneByOne with { Order = order } });
        Workers[1..].ForEach(worker => User.Set(worker, NodeAvailability.Active));
        User.Set(Workers[0], NodeAvailability.Drain);
        for (var round = 0; round < 20; round++)
        {
            Run(4);
            Serving.FindAll(task => !Originals.Contains(task.Id)).ForEach(Crash);
        }

        Assert.Contains(Serving, task => Originals.Contains(task.Id));
    }

    [Fact]
    public void Scaling_down_keeps_the_last_proven_task_even_on_a_drained_node()
    {
        Workers[1..].ForEach(worker => User.Set(worker, NodeAvailability.Pause));
        Deploy(Quick with { Replicas = 2 });
        User.Set(Workers[1], NodeAvailability.Active);
        User.Set(Workers[0], NodeAvailability.Drain);
        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => Workers[1].Executor.Serving.Any()));
        Run(0.5);
        Scale(1);
        Run(0.05);

        Assert.Equal(
            TaskState.Remove,
            Tasks.Single(task => task.NodeId == Workers[1].Id && task.Status.State == TaskState.Running).DesiredState
        );
    }

    [Fact]
    public void Next_drain_waits_until_the_task_that_the_last_one_moved_has_lasted()
    {
        Deploy(Quick with { Replicas = 2 });
        var homes = Workers.FindAll(worker => worker.Executor.Serving.Any());
        User.Set(homes[0], NodeAvailability.Drain);
        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => Serving.Exists(task => !Originals.Contains(task.Id))));
        User.Set(homes[1], NodeAvailability.Drain);

        Run(4.5);
        Assert.Single(homes[1].Executor.Serving);
        Run(4);
        Assert.Empty(homes[1].Executor.Running);
    }
}
