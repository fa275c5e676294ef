using Swarm.Manager.Control;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

/// <summary>A deployment runs what it was given, and a rollback undoes only what its user knows of.</summary>
public sealed class ExactnessTests : DeploymentTest
{
    private const string Report = "shop_report",
        Uploads = "shop_uploads";

    [Fact]
    public void Rollback_without_a_number_is_refused_after_a_takeover()
    {
        Begin(new Shop(2) { JobImage = SimulatedImages.LongJob });
        Run(1);
        Release(new Shop(3));
        AssertRefused("deployment 3 has taken over from deployment 2", () => User.RollBackStack(Shop.Name));
        AssertRefused("deployment 2 is not the last one in effect, which is 3", () => User.RollBackStack(Shop.Name, number: 2));
        AssertImages("image:3", "image:3");

        End(User.RollBackStack(Shop.Name, number: 3));
        AssertImages("image:1", "image:1");
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    public void Rollback_is_refused_if_it_would_undo_a_later_repair(int? to)
    {
        Release(new Shop(2));
        User.Update(Shop.Web, spec => Operator.WithImage(spec, "image:repair"));
        Run(60);
        AssertRefused("service shop_web has changed since", () => User.RollBackStack(Shop.Name, to));
        AssertImages("image:repair", "image:2");
    }

    [Fact]
    public void Repair_of_a_finished_service_keeps_its_deployment_from_completing()
    {
        var begun = Begin(new Shop(2) { WebImage = SimulatedImages.Slow });
        World.Run(TimeSpan.FromMinutes(1), () => StepOf(Now(begun), Shop.Worker).State == StepState.Done);
        User.Update(Shop.Worker, spec => Operator.WithImage(spec, "image:repair"));
        Assert.Equal(DeploymentOutcome.Superseded, End(begun).Outcome);
    }

    [Fact]
    public void Failed_deployment_undoes_itself_if_asked_also_under_a_new_leader()
    {
        var begun = User.Deploy(
            UndoingItself(new Shop(2) { WebImage = SimulatedImages.Unhealthy, OnFailure = FailureAction.Pause }.Specs)
        )!;
        ChangeLeader();
        Assert.Equal(DeploymentOutcome.Failed, End(begun).Outcome);
        Assert.Equal([2], History[^1].Undoes);
        Assert.Equal(DeploymentOutcome.Completed, End(History[^1]).Outcome);
        AssertImages("image:1", "image:1");
    }

    [Fact]
    public void Superseded_deployment_does_not_undo_itself()
    {
        User.Deploy(UndoingItself(new Shop(2) { WebImage = SimulatedImages.Unhealthy }.Specs));
        Run(5);
        Release(new Shop(3));
        Run(60);
        Assert.Equal(3, History.Count);
        AssertImages("image:3", "image:3");
    }

    [Fact]
    public void Deployment_that_cannot_undo_itself_says_why()
    {
        var begun = User.Deploy(
            UndoingItself(new Shop(2) { WebImage = SimulatedImages.Unhealthy, OnFailure = FailureAction.Pause }.Specs)
        )!;
        World.Run(TimeSpan.FromMinutes(1), () => StepOf(Now(begun), Shop.Worker).HasBegun);
        User.Update(Shop.Worker, spec => Operator.WithImage(spec, "image:repair"));
        Assert.Contains("not undone, because service shop_worker has changed since", End(begun).Cause, StringComparison.Ordinal);
        Assert.Equal(2, History.Count);
    }

    [Fact]
    public void Jobs_go_back_with_their_deployment_and_do_not_run_for_that()
    {
        Release(new StackRelease(Shop.Name, [.. new Shop(1).Specs, ScheduledJob("job:1")]));
        var runs = JobTasks.Count;
        Release(new StackRelease(Shop.Name, [.. new Shop(2) { WebImage = SimulatedImages.Unhealthy }.Specs, ScheduledJob("job:2")]));
        Run(60);
        Assert.All([Report, Shop.Migration], job => Assert.Equal("job:1", User.Service(job).Spec.Task.Container.Image));
        Assert.Equal(runs + 1, JobTasks.Count);
    }

    [Fact]
    public void Deployment_fails_if_the_outcome_of_its_job_is_unknown_and_so_does_the_next()
    {
        var begun = Begin(new Shop(2) { JobImage = SimulatedImages.EndlessJob });
        Run(5);
        var home = World.Machines.Single(machine => machine.Id == JobTasks[^1].NodeId);
        Begin(Outage.Cut, home);
        Assert.Equal("the outcome of job shop_migrate is unknown", End(begun).Cause);

        var next = End(Begin(new Shop(3), stopsJobs: true));
        Assert.Contains(next.Steps, step =>
            step.Text.Contains($"is unknown: a task may still be running on node {home.Id}", StringComparison.Ordinal)
        );
        Assert.Equal(2, JobTasks.Count);

        Assert.Equal(DeploymentOutcome.Completed, End(User.RollBackStack(Shop.Name, to: 1)).Outcome);
        Assert.Equal(2, JobTasks.Count);

        User.Set(home, NodeAvailability.Drain);
        Assert.Equal(DeploymentOutcome.Completed, Release(new Shop(3)).Outcome);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Healthy_repair_stays_although_another_service_was_already_down(bool undoesItself)
    {
        var home = Workers[0];
        Release(new StackRelease(Shop.Name, [.. new Shop(1).Specs, Tied("image:1")]));
        Begin(Outage.Power, home);
        Run(60);

        var specs = new Shop(2) { JobImage = SimulatedImages.LongJob }.Specs;
        var failed = Release(new StackRelease(Shop.Name, [.. specs, Tied("image:2")]) { RollsBackOnFailure = undoesItself });
        Run(60);
        Assert.Equal((DeploymentOutcome.Failed, failed.Number), (failed.Outcome, History[^1].Number));
        AssertImages("image:2", "image:2");

        ServiceSpec Tied(string image) =>
            Operator.WithConstraint(Shop.Spec(Uploads, image, dependency: null), $"node.id=={home.Id}") with
            {
                Update = RollsBack,
            };
    }

    [Fact]
    public void Failed_repair_is_undone_if_it_has_repaired_nothing_else()
    {
        Release(new StackRelease(Shop.Name, [Alone("image:1")]));
        Release(new StackRelease(Shop.Name, [Alone(SimulatedImages.Crashing)]));
        Run(60);

        Release(UndoingItself([Operator.WithLabel(Alone(SimulatedImages.Crashing), "attempt", "2")]));

        Assert.Equal(DeploymentKind.Rollback, History[^1].Kind);

        static ServiceSpec Alone(string image) => Shop.Spec(Uploads, image, dependency: null) with { Replicas = 1, Update = new() };
    }

    [Fact]
    public void Service_that_only_lacks_a_replica_is_no_excuse()
    {
        Release(new StackRelease(Shop.Name, [Crowded("image:1")]));
        Run(60);
        Release(UndoingItself([Crowded(SimulatedImages.Crashing)]));
        Assert.Equal(DeploymentKind.Rollback, History[^1].Kind);

        ServiceSpec Crowded(string image)
        {
            var spec = Shop.Spec(Uploads, image, dependency: null) with { Replicas = (ulong)World.Machines.Count + 1 };
            return spec with { Task = spec.Task with { Placement = new() { MaxReplicasPerNode = 1 } } };
        }
    }

    [Fact]
    public void Failure_that_has_undone_itself_is_alerted_until_the_next_deployment()
    {
        Release(UndoingItself(new Shop(2) { JobImage = SimulatedImages.FailingJob, Retries = RestartCondition.None }.Specs));
        Run(60);
        AssertMessages("1 failing.*deployment 2 of stack shop has failed");
        Release(new Shop(3));
        Run(60);
        AssertMessages("1 failing", "1 resolved");
    }

    [Fact]
    public void Deployment_of_other_services_does_not_answer_a_failure()
    {
        var failed = Release(new Shop(2) { JobImage = SimulatedImages.FailingJob, Retries = RestartCondition.None });
        Assert.Null(User.Deploy(new(Shop.Name, [new Shop(1).Specs[0]])));
        Release(new StackRelease(Shop.Name, [new Shop(1) { DatabaseImage = "database:2" }.Specs[0]]));
        Assert.Equal(failed.Number, Assert.Single(DeploymentTrouble.Of(World.Store.View)).Number);
        Release(new Shop(3));
        Assert.Empty(DeploymentTrouble.Of(World.Store.View));
    }

    [Fact]
    public void Takeover_says_that_it_has_prevented_a_rollback()
    {
        var specs = new Shop(2) { WebImage = SimulatedImages.Slow }.Specs;
        specs[^1] = Operator.WithImage(specs[^1], SimulatedImages.Broken);
        var begun = User.Deploy(UndoingItself(specs))!;
        World.Run(TimeSpan.FromMinutes(1), () => Now(begun).FailedAt is not null);
        Begin(new Shop(3));
        Assert.EndsWith("not undone, because deployment 3 has taken over", Now(begun).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_silence_of_a_node_is_granted_the_whole_time()
    {
        var begun = Begin(new Shop(2) { JobImage = SimulatedImages.EndlessJob });
        Run(5);
        var home = World.Machines.Single(machine => machine.Id == JobTasks[^1].NodeId);
        Interrupt(Outage.Cut, 10, home);
        Run(40);
        Interrupt(Outage.Cut, 10, home);
        Assert.Null(Now(begun).FailedAt);
    }

    [Fact]
    public void Deployment_larger_than_an_entry_of_the_log_is_recorded_and_undone()
    {
        var variables = Enumerable.Range(0, 110).Select(number => $"VARIABLE_{number}={new string('x', 200)}").ToList();
        Release(Many("image:1", _ => variables));
        var large = Release(Many("image:2", _ => variables));
        Assert.Equal((DeploymentOutcome.Completed, true), (large.Outcome, large.IsLarge));

        Assert.Equal([large.Number], End(User.RollBackStack(Shop.Name)).Undoes);
        Assert.Equal(["image:1"], ImagesOf("shop_part29"));
    }

    [Fact]
    public void Deployment_that_no_record_can_hold_is_refused()
    {
        var noise = Many("image:1", _ => [$"NOISE={World.Random.GetHexString(60_000)}"]);
        AssertRefused("deploy fewer services at a time", () => User.Deploy(noise));
        Assert.Null(User.Service("shop_part0"));
    }

    private static StackRelease UndoingItself(List<ServiceSpec> specs) => new(Shop.Name, specs) { RollsBackOnFailure = true };

    private static ServiceSpec ScheduledJob(string image) =>
        Operator.WithLabel(Shop.Spec(Report, image, dependency: null), CronLabel.Name, "0 3 1 1 *") with
        {
            Mode = ServiceMode.ReplicatedJob,
            TotalCompletions = 1,
        };

    private static StackRelease Many(string image, Func<int, List<string>> variablesOf)
    {
        var specs =
            from number in Enumerable.Range(0, 30)
            let spec = Shop.Spec($"shop_part{number}", image, dependency: null)
            select spec with
            {
                Task = spec.Task with { Container = spec.Task.Container with { Env = [.. variablesOf(number)] } },
            };
        return new(Shop.Name, [.. specs]);
    }
}
