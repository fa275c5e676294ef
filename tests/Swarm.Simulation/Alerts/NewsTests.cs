using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Alerts;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Alerts;

/// <summary>Which events cause a message, and when.</summary>
public sealed class NewsTests : AlertTest
{
    private static readonly Condition Broken = Condition.Failure("ports", "80", "port 80 is taken", "free it");

    [Fact]
    public void A_lost_node_with_twenty_databases_is_one_message_and_its_return_another()
    {
        Workers[1..].ForEach(machine => User.Set(machine, NodeAvailability.Pause));
        for (var number = 0; number < 20; number++)
        {
            User.Create(Database($"db{number}"));
        }

        Run(30);
        Begin(Outage.Power, Workers[0]);
        Run(60);
        AssertMessages();
        Run(30);
        AssertMessages("41 failing\nFAILING since [^\n]*: node node1 is down\n  Next: .*more; swarm alert ls");
        ChangeLeader();
        Run(300);
        Heal(Workers[0]);
        Run(60);
        AssertMessages("41 failing", "41 resolved\nRESOLVED at [^\n]*: node node1 is down");
        Run(660);
        Assert.Empty(World.Store.View.Alerting!.Alerts);
    }

    [Theory]
    [InlineData(Outage.Cut)]
    [InlineData(Outage.Stall)]
    [InlineData(Outage.Daemon)]
    [InlineData(Outage.Power)]
    public void An_outage_that_heals_within_a_minute_sends_nothing(Outage outage)
    {
        Deploy(Web);
        Interrupt(outage, 40, Workers);
        Run(120);
        AssertMessages();
    }

    [Fact]
    public void Updates_drains_reboots_and_new_leaders_send_nothing()
    {
        Deploy(Web with { Update = OneByOne });
        User.Create(Database("db"));
        User.Create(Operator.WithConstraint(Named("agent")) with { Mode = ServiceMode.Global });
        UpdateTo(Next);
        Run(120);
        RollBack();
        foreach (var machine in World.Machines)
        {
            ChangeLeader();
            User.Set(machine, NodeAvailability.Drain);
            Run(90);
            Interrupt(Outage.Power, 120, machine);
            User.Set(machine, NodeAvailability.Active);
        }

        foreach (var machine in World.Machines)
        {
            Run(90);
            Interrupt(Outage.Power, 20, machine);
        }

        AssertMessages();
    }

    [Theory]
    [InlineData(FailureAction.Pause, "is paused, .*swarm service rollback web")]
    [InlineData(FailureAction.Rollback, "was rolled back, .*update it again")]
    public void A_failed_update_is_sent_at_once_and_ends_with_the_next(FailureAction action, string text)
    {
        Deploy(Web with { Update = OneByOne with { FailureAction = action } });
        UpdateTo(SimulatedImages.Broken);
        Assert.True(World.Run(TimeSpan.FromMinutes(1), () => Service.Update?.Cause > UpdateCause.None));
        Run(3);
        AssertMessages(text);
        UpdateTo(Next);
        Run(200);
        AssertMessages(text, "1 resolved");
    }

    [Fact]
    public void A_job_that_fails_every_minute_is_sent_once_and_ends_with_a_success()
    {
        var job = Operator.WithLabel(Operator.WithImage(Web, SimulatedImages.Broken), "swarm.cron", "* * * * *");
        User.Create(
            job with
            {
                Mode = ServiceMode.ReplicatedJob,
                Replicas = 1,
                TotalCompletions = 1,
                Task = job.Task with { Restart = new() { Condition = RestartCondition.None } },
            }
        );
        Run(70);
        AssertMessages("the last scheduled run of web failed.*swarm cron run web");
        Run(600);
        UpdateTo(SimulatedImages.Brief);
        Run(100);
        AssertMessages("1 failing", "1 resolved");
    }

    [Theory]
    [InlineData(SimulatedImages.Crashing)]
    [InlineData(SimulatedImages.Leaking)]
    [InlineData(SimulatedImages.Unhealthy)]
    [InlineData(SimulatedImages.Missing)]
    [InlineData(SimulatedImages.Brief)]
    public void A_crash_loop_is_one_failure(string image)
    {
        User.Create(Operator.WithImage(Named(Name), image));
        Run(90);
        AssertMessages("service web runs . of 1 tasks");
        Run(600);
        User.Remove(Name);
        Run(30);
        AssertMessages("1 failing", "1 resolved");
    }

    [Fact]
    public void A_flapping_node_is_summarized()
    {
        for (var round = 0; round < 30; round++)
        {
            Interrupt(Outage.Cut, 20, Workers[0]);
        }

        AssertMessages(@"node node1 is down \(flapping: \d+ times since");
        Run(620);
        AssertMessages("1 failing", "1 resolved");
    }

    [Fact]
    public void The_condition_of_a_node_does_not_end_because_the_node_falls_silent()
    {
        Workers[0].Conditions.Raise(Broken);
        Workers[1].Conditions.Raise(Broken with { IsWarning = true });
        Run(90);
        Interrupt(Outage.Cut, 45, Workers[0]);
        AssertMessages("1 failing.*node node1: port 80 is taken\n  Next: free it");
        Workers[0].Conditions.Clear(Broken.Topic, Broken.Subject);
        Run(30);
        AssertMessages("1 failing", "1 resolved");
    }

    [Fact]
    public void What_outlasts_a_mute_is_sent_at_its_end()
    {
        User.SetAlerts(alerts => alerts.MuteAsync(TimeSpan.FromMinutes(5), default));
        Begin(Outage.Cut, Workers[1]);
        Interrupt(Outage.Cut, 260, Workers[0]);
        AssertMessages();
        Run(15);
        AssertMessages("1 failing\n.*node node2 is down");
    }

    [Fact]
    public void Only_a_complete_backup_ends_the_failure_of_an_old_one()
    {
        Save(isComplete: true);
        User.SetAlerts(alerts => alerts.LimitBackupAgeAsync(TimeSpan.FromMinutes(5), default));
        Run(300);
        AssertMessages();
        Save(isComplete: false);
        Run(90);
        Save(isComplete: true);
        Run(30);
        AssertMessages("the last complete backup is too old", "1 resolved");

        void Save(bool isComplete) =>
            User.SetAlerts(_ => new InventoryControl(World.Store).RecordSetAsync(World.Time.GetUtcNow(), isComplete, default));
    }

    [Fact]
    public void Many_broken_services_are_counted_and_hide_no_lost_node()
    {
        for (var number = 0; number < AlertRound.MaxPerTopic + 8; number++)
        {
            User.Create(Operator.WithConstraint(Named($"stuck{number}"), "node.labels.absent==true"));
        }

        Run(90);
        Begin(Outage.Cut, Workers[0]);
        Run(90);
        AssertMessages("33 failing", "node node1 is down");
        Assert.Contains(World.Store.View.Alerting!.Alerts, alert => alert.Notice!.Text == "8 more failures have the topic service");
    }

    [Fact]
    public void A_service_is_resolved_only_when_its_new_task_runs()
    {
        User.Create(Operator.WithImage(Named(Name), SimulatedImages.Crashing));
        Run(90);
        UpdateTo(SimulatedImages.Hanging);
        Run(100);
        AssertMessages("1 failing");
        UpdateTo(Next);
        Run(90);
        AssertMessages("1 failing", "1 resolved");
    }

    [Fact]
    public void A_task_that_never_starts_is_sent_late()
    {
        User.Create(Operator.WithImage(Named(Name), SimulatedImages.Hanging));
        Run(900);
        AssertMessages();
        Run(90);
        AssertMessages("has not started within 15 minutes");
    }

    [Fact]
    public void A_service_that_loses_its_last_task_is_sent_again()
    {
        Deploy(Web with { Replicas = 4, Task = Web.Task with { Placement = Web.Task.Placement with { MaxReplicasPerNode = 1 } } });
        Run(200);
        BreakStarts(SimulatedImages.Slow);
        Serving.ForEach(Crash);
        Run(300);
        AssertMessages("runs 3 of 4", "runs 0 of 4");
        BreakStarts();
        Run(600);
        BreakStarts(SimulatedImages.Slow);
        Serving.ForEach(Crash);
        Run(90);
        AssertMessages("runs 3 of 4", "runs 0 of 4", "runs 0 of 4");
    }

    [Fact]
    public void A_lost_worker_is_resolved_by_its_removal_and_not_by_its_drain()
    {
        Begin(Outage.Power, Workers[0]);
        Run(90);
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(90);
        AssertMessages("1 failing");
        User.RemoveNode(Workers[0]);
        Run(30);
        AssertMessages("1 failing", "1 resolved");
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(8, 2)]
    public void Incidents_are_sent_if_they_recur_for_a_minute(int incidents, int messages)
    {
        for (var count = 0; count < incidents; count++)
        {
            Workers[0].Conditions.RaiseIncident(Broken);
            Run(15);
        }

        Run(120);
        Assert.Equal(messages, Messages.Count);
    }

    [Fact]
    public void A_crash_loop_that_ends_within_a_minute_sends_nothing()
    {
        Deploy(Operator.WithImage(Named(Name), "quick"));
        for (var crashes = 0; crashes < 6; crashes++)
        {
            Crash(Serving.Single());
            Run(8);
        }

        Run(180);
        AssertMessages();
    }

    [Fact]
    public void A_global_service_without_a_node_is_a_failure()
    {
        User.Create(Operator.WithConstraint(Web, "node.labels.edge==true") with { Mode = ServiceMode.Global });
        Run(90);
        AssertMessages("service web has no task");
    }

    private static ServiceSpec Named(string name) =>
        Web with
        {
            Annotations = new() { Name = name },
            Replicas = 1,
        };

    private static ServiceSpec Database(string name)
    {
        var mount = new Mount
        {
            Type = MountType.Volume,
            Source = name,
            Target = "/data",
        };
        return Named(name) with { Task = Web.Task with { Container = Web.Task.Container with { Mounts = [mount] } } };
    }
}
