using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>After a failed release, one task of two still serves. The cluster keeps it until another does.</summary>
public sealed class LastTaskTests : MishapTest
{
    private Machine HomeOfOriginal => Workers.Single(machine => machine.Executor.Serving.Any(task => Originals.Contains(task.Id)));

    [Theory]
    [InlineData(SimulatedImages.Broken)]
    [InlineData(SimulatedImages.Crashing)]
    public void A_drain_starts_its_replacement_first(string image)
    {
        Fail(Web, image);
        var home = HomeOfOriginal;
        User.Set(home, NodeAvailability.Drain);
        Assert.False(World.Run(TimeSpan.FromSeconds(60), () => CountOf(SimulatedImages.Slow) == 0));
        Assert.Empty(home.Executor.Running);
    }

    [Fact]
    public void A_drain_does_not_wait_for_a_replica_that_keeps_crashing()
    {
        Deploy(Web with { Replicas = 2 });
        var (home, other) = (Home, Serving[1]);
        User.Set(home, NodeAvailability.Pause);
        for (var second = 0; second < 120; second++)
        {
            Tasks.Where(task => task.Slot == other.Slot && task.Status.State >= TaskState.Starting).ToList().ForEach(Crash);
            Run(1);
            if (second == 30)
            {
                User.Set(home, NodeAvailability.Drain);
            }
        }

        Assert.Equal((1, 0), (FewestServing, home.Executor.Running.Count()));
    }

    [Fact]
    public void A_drain_waits_for_its_deadline_if_the_task_must_not_run_twice()
    {
        var shared = new Mount
        {
            Type = MountType.Bind,
            Source = "/srv",
            Target = "/srv",
        };
        var declared = Web.Annotations with { Labels = Web.Annotations.Labels.Add(VolumeLabel.Name, "shared") };
        var task = Web.Task with { Container = Web.Task.Container with { Mounts = [shared] } };
        Fail(Web with { Annotations = declared, Task = task }, SimulatedImages.Broken);
        var home = HomeOfOriginal;
        User.Set(home, NodeAvailability.Drain);
        Run(280);
        Assert.Contains(Assert.Single(Serving).Id, Originals);
        Run(60);
        Assert.Empty(home.Executor.Running);
    }

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void An_update_that_continues_after_failures_leaves_it_running(ServiceMode mode)
    {
        Deploy(Web with { Mode = mode, Replicas = 2, Update = OneByOne with { FailureAction = FailureAction.Continue } });
        UpdateTo(SimulatedImages.Broken);
        Run(120);
        Assert.Equal(1, FewestServing);
    }

    [Fact]
    public void A_repeated_update_replaces_it_once_the_revision_works()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        BreakPulls(Next);
        UpdateTo(Next);
        Run(20);
        BreakPulls();
        Update(spec => spec);
        Run(90);
        AssertServing(3, Next);
    }

    [Fact]
    public void A_tolerated_crash_holds_the_update_only_until_its_slot_has_recovered()
    {
        User.Set(Workers[0], NodeAvailability.Pause);
        Deploy(Web with { Mode = ServiceMode.Global, Update = OneByOne with { FailureAction = FailureAction.Continue } });
        UpdateTo(Next);
        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => CountOf(Next) == 1));
        Crash(Serving.Single(task => task.Revision == 2));
        Run(90);
        AssertServing(2, Next);
    }

    [Fact]
    public void A_global_service_that_has_one_node_left_stops_first()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        Workers[1..].ForEach(machine => User.Set(machine, NodeAvailability.Drain));
        Run(10);
        UpdateTo(Next);
        Run(30);
        AssertServing(1, Next);
    }

    [Fact]
    public void Scaling_down_prefers_a_revision_on_trial_to_one_that_has_failed()
    {
        User.Create(Web with { Replicas = 2, Update = OneByOne with { Monitor = TimeSpan.FromMinutes(5) } });
        Run(15);
        UpdateTo(SimulatedImages.Crashing);
        Run(20);
        Assert.True(World.Run(TimeSpan.FromSeconds(20), () => Tasks.Count(task => task.Status.State == TaskState.Running) == 2));
        Scale(1);
        Run(20);
        AssertServing(1, SimulatedImages.Slow);
    }

    private void Fail(ServiceSpec spec, string image)
    {
        Deploy(spec with { Replicas = 2 });
        UpdateTo(image);
        Run(30);
        Assert.Equal(UpdateState.Paused, Status.State);
    }
}
