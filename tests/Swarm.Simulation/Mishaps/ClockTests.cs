using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>Manager 0 leads, and manager 1 gets the requests.</summary>
public sealed class ClockTests : MishapTest
{
    [Theory]
    [InlineData("manager1", -10)]
    [InlineData("manager0", 10)]
    public void A_drain_gets_its_time_although_a_clock_is_wrong(string manager, int minutes)
    {
        Deploy(Web with { Update = OneByOne with { Order = UpdateOrder.StartFirst } });
        World.Clocks.Set(manager, TimeSpan.FromMinutes(minutes));
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(60);
        Assert.Equal((6, 6, 0), (Serving.Count, FewestServing, Workers[0].Executor.Serving.Count()));
    }

    [Fact]
    public void A_task_that_succeeds_after_the_leaders_clock_was_set_back_does_not_run_again()
    {
        World.Clocks.Set("manager0", TimeSpan.FromHours(3));
        DeployOne(new() { Condition = RestartCondition.OnFailure });
        Crash(Serving[0]);
        Run(30);
        World.Clocks.Set("manager0", TimeSpan.Zero);
        Crash(Serving[0]);
        Run(30);
        World.Call(() => Home.Executor.Kill(Serving[0].Id, 0));
        Run(60);
        Assert.Equal(3, Starts);
    }

    [Fact]
    public void Restarts_within_a_window_count_although_the_clocks_of_nodes_jump()
    {
        DeployOne(new() { MaxAttempts = 1, Window = TimeSpan.FromMinutes(5) });
        Crash(Serving[0]);
        Run(30);
        World.Clocks.Set(Home.Id, TimeSpan.FromHours(1));
        Crash(Serving[0]);
        Run(30);
        Assert.Equal(2, Starts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_uptime_of_a_task_ignores_the_clock_of_its_node(bool restartsDaemon)
    {
        DeployOne(new() { Condition = RestartCondition.None });
        World.Clocks.Set(Home.Id, TimeSpan.FromHours(-1));
        Interrupt(restartsDaemon ? Outage.Daemon : Outage.Stall, 1, Home);
        Crash(Serving[0]);
        Run(5);
        Assert.InRange(Assert.Single(Tasks).Uptime.TotalSeconds, 50, 60);
    }

    [Fact]
    public void An_update_keeps_its_delay_and_completes_while_all_clocks_jump()
    {
        Deploy(Web with { Update = RollsBack with { Delay = TimeSpan.FromSeconds(60) } });
        World.Clocks.Jump = true;
        UpdateTo(Next);
        Run(60);
        Assert.Equal(1, CountOf(Next));
        World.Lead(2);
        Run(400);
        Assert.Equal((UpdateState.Completed, 6, 5), (Status.State, CountOf(Next), FewestServing));
    }

    private void DeployOne(RestartPolicy policy) => Deploy(Web with { Replicas = 1, Task = Web.Task with { Restart = policy } });
}
