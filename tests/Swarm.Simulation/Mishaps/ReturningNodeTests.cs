using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>What becomes of a successor or a waiting task when a silent node returns.</summary>
public sealed class ReturningNodeTests : MishapTest
{
    [Fact]
    public void A_task_leaves_a_node_that_keeps_falling_silent()
    {
        Deploy(Web with { Replicas = 1 });
        var home = Home;
        Interrupt(Outage.Cut, 7, home);
        AssertUntouched();
        Interrupt(Outage.Cut, 7, home);
        Assert.NotEqual(home.Id, Assert.Single(Serving).NodeId);
        Assert.Equal(1, FewestServing);
    }

    [Fact]
    public void A_node_that_is_down_for_a_moment_soon_after_an_outage_keeps_its_task()
    {
        Deploy(Web with { Replicas = 1 });
        var home = Home;
        Interrupt(Outage.Cut, 7, home);
        Begin(Outage.Daemon, home);
        Assert.True(World.Run(TimeSpan.FromSeconds(20), () => World.Store.View.Nodes.Find(home.Id)!.Status.State == NodeState.Down));
        Run(0.5);
        Heal(home);
        Run(30);
        AssertUntouched();
    }

    [Fact]
    public void A_node_that_falls_silent_once_in_a_while_keeps_its_task()
    {
        Deploy(Web with { Replicas = 1 });
        Interrupt(Outage.Cut, 7, Home);
        Run(40);
        Interrupt(Outage.Cut, 7, Home);
        AssertUntouched();
    }

    [Fact]
    public void An_outage_of_all_workers_does_not_count_against_one_of_them()
    {
        Deploy(Web with { Replicas = 1 });
        Interrupt(Outage.Cut, 7, Workers);
        Interrupt(Outage.Cut, 7, Home);
        AssertUntouched();
    }

    [Fact]
    public void A_successor_stays_until_the_node_has_reported_that_the_old_task_lives()
    {
        Deploy(Web with { Replicas = 1 });
        Home.Link.ReportLag = TimeSpan.FromSeconds(3);
        Interrupt(Outage.Power, 6, Home);
        AssertServing(1, SimulatedImages.Slow);
        Assert.Equal(2, Starts);
    }

    [Fact]
    public void A_task_that_waits_for_its_restart_keeps_its_due_time_on_another_node()
    {
        var task = Web.Task with { Restart = new() { Delay = TimeSpan.FromMinutes(3) } };
        User.Create(Operator.WithImage(Web with { Replicas = 1, Task = task }, SimulatedImages.Brief));
        Run(20);
        for (var round = 0; round < 3; round++)
        {
            var waiting = Tasks.Single(one => one.DesiredState == TaskState.Ready);
            Interrupt(Outage.Cut, 7, Workers.Single(machine => machine.Id == waiting.NodeId));
        }

        Assert.Equal(1, Starts);
        Run(60);
        Assert.Equal(2, Starts);
    }
}
