using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

public sealed class SilentJobTests : MishapTest
{
    private static readonly ServiceSpec Job = Operator.WithImage(Web, SimulatedImages.LongJob) with
    {
        Mode = ServiceMode.ReplicatedJob,
        Replicas = 1,
        TotalCompletions = 1,
    };

    private IEnumerable<TaskState> States => Tasks.Select(task => task.Status.State);

    [Theory]
    [InlineData(Outage.Cut, 7)]
    [InlineData(Outage.Stall, 6)]
    [InlineData(Outage.Daemon, 7)]
    [InlineData(Outage.Cut, 120)]
    public void A_task_runs_once_and_to_its_end_although_its_node_falls_silent(Outage outage, int seconds)
    {
        Interrupt(outage, seconds, Start(Job));
        Run(30);
        Assert.Equal([TaskState.Complete], States);
        Assert.Equal(1, Starts);
    }

    [Fact]
    public void A_node_that_keeps_going_down_keeps_its_task()
    {
        var home = Start(Job);
        for (var outage = 0; outage < 3; outage++)
        {
            Begin(Outage.Cut, home);
            Run(7);
            Heal(home);
            Run(4);
        }

        Run(30);
        Assert.Equal([TaskState.Complete], States);
        Assert.Equal(1, Starts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_an_operator_ends_the_wait_for_a_node_that_never_returns(bool removes)
    {
        var home = Start(Job);
        Begin(Outage.Power, home);
        Run(600);
        Assert.Equal([TaskState.Running], States);
        if (removes)
        {
            User.RemoveNode(home);
        }
        else
        {
            User.Set(home, NodeAvailability.Drain);
        }

        Run(60);
        Assert.Equal(2, Starts);
        Assert.Contains(TaskState.Complete, States);
    }

    [Fact]
    public void A_drain_from_before_the_silence_does_not_end_the_wait()
    {
        var home = Start(Job);
        User.Set(home, NodeAvailability.Drain);
        Run(1);
        Interrupt(Outage.Cut, 15, home);
        Assert.Equal([TaskState.Complete], States);
        Assert.Equal(1, Starts);
    }

    [Fact]
    public void A_second_drain_ends_the_wait_as_the_remedy_says()
    {
        var home = Start(Job);
        User.Set(home, NodeAvailability.Drain);
        Run(1);
        Begin(Outage.Power, home);
        Run(10);
        Assert.Contains("drain it again", JobTasks.WaitOf(World.Store.View, Service)!.Remedy, StringComparison.Ordinal);
        User.Set(home, NodeAvailability.Active);
        User.Set(home, NodeAvailability.Drain);
        Run(60);
        Assert.Contains(TaskState.Complete, States);
    }

    [Theory]
    [InlineData(NodeAvailability.Active)]
    [InlineData(NodeAvailability.Pause)]
    public void A_task_stays_given_up_when_the_drain_ends(NodeAvailability availability)
    {
        var home = Start(Job);
        Begin(Outage.Power, home);
        Run(10);
        User.Set(home, NodeAvailability.Drain);
        Run(60);
        User.Set(home, availability);
        Run(1);
        Assert.Null(JobTasks.WaitOf(World.Store.View, Service));
        Assert.Equal([TaskState.Complete, TaskState.Orphaned], States.Order());
    }

    [Fact]
    public void No_warning_promises_to_replace_an_awaited_task()
    {
        Begin(Outage.Power, Start(Job));
        Run(10);
        Assert.NotNull(JobTasks.WaitOf(World.Store.View, Service));
        Assert.Empty(KeptTasks.Conditions(World.Store.View));
    }

    [Fact]
    public void A_queued_run_starts_as_soon_as_the_node_is_given_up()
    {
        var queues = Operator.WithLabel(Operator.WithLabel(Job, "swarm.cron", "* * * * *"), "swarm.cron.overlap", "queue");
        var home = Start(Operator.WithLabel(queues, "swarm.cron.timeout", "50s"));
        Begin(Outage.Power, home);
        Run(70);
        Assert.Contains(Service.Cron!.Runs, run => run.State == CronRunState.Queued);
        User.Set(home, NodeAvailability.Drain);
        Run(1);
        Assert.Contains(Service.Cron!.Runs, run => run.State == CronRunState.Running);
    }

    [Theory]
    [InlineData(2, CronRunState.Succeeded)]
    [InlineData(3, CronRunState.Failed)]
    public void A_rejection_does_not_use_up_the_attempt_of_a_scheduled_run(int rejecting, CronRunState expected)
    {
        Workers[..rejecting].ForEach(machine => machine.Executor.CannotPull = _ => true);
        User.Create(Operator.WithLabel(Job, "swarm.cron", "*/5 * * * *"));
        Assert.True(World.Run(TimeSpan.FromMinutes(10), () => Service.Cron?.Runs.Any(run => run.EndedAt is not null) == true));
        Assert.Equal(expected, Service.Cron!.Runs[0].State);
        Assert.True(expected == CronRunState.Succeeded || States.Count(state => state == TaskState.Rejected) > 1);
    }

    [Fact]
    public void A_forced_run_begins_in_no_slot_before_the_earlier_one_has_stopped()
    {
        var home = Start(Operator.WithImage(Job, SimulatedImages.EndlessJob) with { Replicas = 2, TotalCompletions = 2 });
        Begin(Outage.Cut, home);
        Run(10);
        Update(spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        Run(120);
        Assert.Equal(2, Starts);
        Heal(home);
        Run(30);
        Assert.Equal(4, Starts);
        Assert.Equal(2, Serving.Count(task => task.JobIteration == 1));
    }

    [Fact]
    public void A_job_can_be_removed_while_it_waits()
    {
        Begin(Outage.Power, Start(Job));
        Run(10);
        User.Remove(Name);
        Run(10);
        Assert.Empty(Tasks);
    }

    [Theory]
    [InlineData("overlap", "skip")]
    [InlineData("overlap", "queue")]
    [InlineData("overlap", "replace")]
    [InlineData("timeout", "50s")]
    public void A_schedule_skips_its_runs_and_names_the_node(string setting, string value)
    {
        var home = Start(Operator.WithLabel(Operator.WithLabel(Job, "swarm.cron", "* * * * *"), $"swarm.cron.{setting}", value));
        Begin(Outage.Cut, home);
        Run(200);
        Assert.Equal(1, Starts);
        var unmet = Service.Cron!.Unmet!;
        Assert.Equal(CronRunState.Skipped, unmet.State);
        Assert.Matches($"node {home.Hostname}, which is down.*drain or remove it", unmet.Message);

        Heal(home);
        Run(150);
        Assert.True(Starts > 1);
        Assert.Null(Service.Cron!.Unmet);
    }

    /// <summary>Returns the machine on which a task of the job has begun.</summary>
    private Machine Start(ServiceSpec job)
    {
        User.Create(job);
        Assert.True(World.Run(TimeSpan.FromSeconds(90), () => Serving.Count == (int)job.Replicas));
        Run(2);
        return Home;
    }
}
