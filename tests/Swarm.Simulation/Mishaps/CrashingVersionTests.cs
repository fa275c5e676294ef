using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>A version that runs for moments costs one task, and never the way back, whatever happens after its deployment.</summary>
public sealed class CrashingVersionTests : MishapTest
{
    [Theory]
    [InlineData(RestartCondition.Any, 0)]
    [InlineData(RestartCondition.Any, 1)]
    [InlineData(RestartCondition.None, 0)]
    [InlineData(RestartCondition.None, 1)]
    public void Repeating_a_bad_update_takes_no_further_slot(RestartCondition restart, ulong force)
    {
        Deploy(Web with { Replicas = 2, Task = Web.Task with { Restart = Web.Task.Restart with { Condition = restart } } });
        UpdateTo(SimulatedImages.Crashing);

        // Each repetition meets the crashing task in another phase.
        for (var seconds = 90; seconds < 105; seconds++)
        {
            Run(seconds);
            Assert.Equal(UpdateState.Paused, Status.State);
            Assert.Contains(Serving, task => Originals.Contains(task.Id));
            Update(spec => spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + force } });
        }

        Run(1);
        Update(spec => spec);
        RollBack();
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
    }

    [Fact]
    public void Repeating_the_bad_update_of_a_single_replica_keeps_the_way_back()
    {
        Deploy(Web with { Replicas = 1 });
        for (var attempt = 0; attempt < 3; attempt++)
        {
            UpdateTo(SimulatedImages.Crashing);
            Run(90);
            Assert.Equal(UpdateState.Paused, Status.State);
        }

        RollBack();
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_second_bad_version_before_the_first_has_failed_keeps_the_way_back(int seconds)
    {
        Deploy(Web with { Replicas = 2, Update = OneByOne with { FailureAction = FailureAction.Rollback } });
        UpdateTo(SimulatedImages.Crashing);
        Run(seconds);
        UpdateTo(SimulatedImages.Crashing + ":2");
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
        Assert.Equal(1, FewestServing);
    }

    [Fact]
    public void Repeating_a_version_that_crashes_after_its_update_keeps_the_way_back()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(SimulatedImages.Slow + ":2");
        Run(30);
        Serving.ForEach(Crash);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Run(10);
            Update(spec => spec);
        }

        RollBack();
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Theory]
    [InlineData(ServiceMode.Replicated, UpdateOrder.StopFirst)]
    [InlineData(ServiceMode.Replicated, UpdateOrder.StartFirst)]
    [InlineData(ServiceMode.Global, UpdateOrder.StopFirst)]
    public void An_update_waits_for_a_silent_node_that_has_its_first_task(ServiceMode mode, UpdateOrder order)
    {
        Deploy(Web with { Mode = mode, Replicas = 3, Update = OneByOne with { Order = order } });
        UpdateTo(SimulatedImages.Crashing);
        World.Run(TimeSpan.FromSeconds(30), () => Serving.Exists(task => !Originals.Contains(task.Id)));
        var first = Workers.Single(machine => machine.Executor.Serving.Any(task => !Originals.Contains(task.Id)));
        Run(1);
        Begin(Outage.Daemon, Workers);
        Run(6);
        Heal(Workers.FindAll(machine => machine != first));
        Run(3);
        Heal(first);
        Run(30);
        Assert.Equal(2, Serving.Count(task => Originals.Contains(task.Id)));
    }
}
