using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Alerts;

/// <summary>An alert follows from what a service achieves, whatever the cause is.</summary>
public sealed class OutcomeTests : AlertTest
{
    private static readonly ServiceSpec One = Web with { Replicas = 1 };

    [Theory]
    [InlineData("skip")]
    [InlineData("replace")]
    public void A_job_that_hangs_is_sent_a_minute_after_its_next_run_was_due(string overlap)
    {
        var job = Operator.WithLabel(Operator.WithLabel(One, "swarm.cron", "*/5 * * * *"), "swarm.cron.overlap", overlap);
        job = Operator.WithLabel(Operator.WithImage(job, SimulatedImages.Hanging), "swarm.cron.history", "1");
        User.Create(job with { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 1 });
        Assert.True(World.Run(TimeSpan.FromMinutes(6), () => Tasks.Any()));
        Run(290);
        AssertMessages();
        Run(80);
        AssertMessages("scheduled run of web did not take place, or did not end.*swarm.cron.timeout");
        Update(spec => Operator.WithLabel(Operator.WithImage(spec, SimulatedImages.Brief), "swarm.cron.overlap", "replace"));
        Run(330);
        AssertMessages("1 failing", "1 resolved");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Status_0_is_a_failure_of_a_site_and_finished_work_otherwise(bool isSite)
    {
        var spec = One with { Task = One.Task with { Restart = new() { Condition = RestartCondition.OnFailure } } };
        Deploy(isSite ? Operator.WithLabel(spec, SiteLabels.Name, "a.test") : spec);
        World.Call(() => Home.Executor.Kill(Originals[0], 0));
        Run(80);
        AssertMessages(isSite ? ["service web runs 0 of 1 tasks: a task has exited with status 0"] : []);
    }

    [Theory]
    [InlineData(SimulatedImages.Crashing)]
    [InlineData(SimulatedImages.Missing)]
    public void A_crash_loop_is_sent_although_no_ended_task_is_kept(string image)
    {
        var cluster = World.Store.View.Cluster!;
        cluster = cluster with { Spec = cluster.Spec with { TaskHistoryRetentionLimit = 0 } };
        World.Call(() => World.Write(new StoreTransaction().Update(cluster)));
        User.Create(Operator.WithImage(One, image));
        Run(90);
        AssertMessages("service web runs . of 1 tasks");
    }

    [Fact]
    public void A_site_that_is_down_on_all_nodes_is_one_failure()
    {
        Workers.ForEach(machine => machine.Conditions.Raise(Condition.Failure(Condition.SiteTopic, Name, "no answer", "listen")));
        Run(90);
        AssertMessages("1 failing");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_canaries_of_an_automatic_update_raise_an_alert(bool isAutomatic)
    {
        Deploy(Operator.WithLabel(Web, "swarm.update.canary", "1") with { Replicas = 2 });
        UpdateTo(Next);
        if (isAutomatic)
        {
            World.Call(() => World.Write(new StoreTransaction().Update(ImageHistory.Add(Service, new() { To = Next }))));
        }

        Run(40);
        User.Promote(Name);
        Run(60);
        AssertMessages(isAutomatic ? ["web to slow:2 waits for the promotion.*swarm service promote web", "1 resolved"] : []);
    }
}
