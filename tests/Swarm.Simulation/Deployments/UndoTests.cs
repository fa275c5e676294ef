using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.History;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

/// <summary>What follows when a deployment fails, or is rolled back.</summary>
public sealed class UndoTests : DeploymentTest
{
    [Fact]
    public void Services_are_rolled_back_together_with_one_alert()
    {
        var failed = Release(new Shop(2) { WebImage = SimulatedImages.Unhealthy });
        Assert.Equal(DeploymentOutcome.Failed, failed.Outcome);
        Assert.Equal([StepState.RolledBack, StepState.RolledBack], failed.Steps[^2..].Select(step => step.State));
        Run(120);
        AssertImages("image:1", "image:1");
        AssertMessages("1 failing.*deployment 2 of stack shop has failed: service shop_web was rolled back");
    }

    [Fact]
    public void Service_that_has_only_joined_the_ingress_network_is_rolled_back_once()
    {
        var specs = new Shop(1) { WebImage = SimulatedImages.Unhealthy }.Specs;
        specs[^1] = specs[^1] with { Endpoint = new() { Ports = [new() { PublishedPort = 8080, TargetPort = 80 }] } };
        Assert.Equal(DeploymentOutcome.Failed, Release(new StackRelease(Shop.Name, specs)).Outcome);
        Assert.Empty(User.Service(Shop.Worker).Spec.Endpoint?.Ports ?? []);
    }

    [Fact]
    public void Alert_ends_when_the_earlier_files_are_deployed_again()
    {
        var specs = new Shop(1).Specs;
        Release(
            new StackRelease(Shop.Name, [Operator.WithImage(specs[0], SimulatedImages.Missing) with { Update = RollsBack }, .. specs[1..]])
        );
        Run(30);
        Assert.Null(Begin(new Shop(1)));
        Run(60);
        AssertMessages("1 failing", "1 resolved");
    }

    [Fact]
    public void Update_without_a_node_fails_and_does_not_go_live_when_one_appears()
    {
        var files = new Shop(2)
        {
            OnFailure = FailureAction.Pause,
            WithWeb = spec => Operator.WithConstraint(spec, "node.labels.disk==ssd"),
        };
        Assert.Equal(DeploymentOutcome.Failed, Release(files).Outcome);
        User.Label(Workers[0], "disk", "ssd");
        Run(120);
        AssertImages("image:1", "image:2");

        Assert.Equal(DeploymentOutcome.Completed, Release(files).Outcome);
        AssertImages("image:2", "image:2");
    }

    [Fact]
    public void Rollback_undoes_only_what_the_deployment_changed_and_runs_no_job()
    {
        Release(new Shop(1) { DatabaseImage = "database:2" });
        Release(
            new Shop(2)
            {
                DatabaseImage = "database:2",
                Replicas = 3,
                WithWeb = spec => Operator.WithLabel(spec, "tier", "new"),
            }
        );
        User.Update(Shop.Web, spec => Operator.WithLabel(spec, "team", "later") with { Replicas = 4 });
        var runs = JobTasks.Count;
        Assert.Equal(DeploymentOutcome.Completed, End(User.RollBackStack(Shop.Name)).Outcome);

        AssertImages("image:1", "image:1");
        Assert.Equal(["database:2"], ImagesOf(Shop.Database));
        var web = User.Service(Shop.Web).Spec;
        Assert.Equal((runs, 4UL), (JobTasks.Count, web.Replicas));
        Assert.Equal(["team"], web.Annotations.Labels.Keys.Intersect(["team", "tier"]));

        End(User.RollBackStack(Shop.Name));
        Assert.Equal(["database:1"], ImagesOf(Shop.Database));
        Assert.Contains(
            "no earlier deployment",
            Assert.Throws<ControlException>(() => User.RollBackStack(Shop.Name)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Release_after_a_rollback_runs_its_job_again()
    {
        Release(new Shop(2));
        End(User.RollBackStack(Shop.Name));
        Assert.Null(Begin(new Shop(1)));
        Release(new Shop(2));
        Assert.Equal(["job:1", "job:2", "job:2"], JobTasks.Select(task => task.Spec.Container.Image));
    }

    [Theory]
    [InlineData(SimulatedImages.FailingJob, "image")]
    [InlineData("job", SimulatedImages.Unhealthy)]
    public void Rollback_after_a_failed_deployment_keeps_the_release_before_it(string job, string web)
    {
        Release(new Shop(2));
        Release(new Shop(3) { JobImage = job, WebImage = web });
        Assert.Equal([3], End(User.RollBackStack(Shop.Name)).Undoes);
        AssertImages("image:2", "image:2");
    }

    [Fact]
    public void Rollback_to_a_number_undoes_all_later_deployments_and_rollbacks()
    {
        Release(new Shop(2));
        Release(new Shop(3) { DatabaseImage = "database:2" });
        End(User.RollBackStack(Shop.Name, to: 1));
        AssertImages("image:1", "image:1");
        End(User.RollBackStack(Shop.Name, to: 3));
        AssertImages("image:3", "image:3");
        Assert.Equal([3], End(User.RollBackStack(Shop.Name)).Undoes);
        AssertImages("image:2", "image:2");
    }

    [Fact]
    public void Failures_do_not_displace_the_release_in_service()
    {
        for (var version = 2; version < Succession.MaxKept + 4; version++)
        {
            Release(new Shop(version) { JobImage = SimulatedImages.FailingJob, Retries = RestartCondition.None });
        }

        Assert.Equal((Succession.MaxKept, 1), (History.Count, History[0].Number));
        Assert.Equal(DeploymentOutcome.Completed, End(User.RollBackStack(Shop.Name)).Outcome);
        AssertImages("image:1", "image:1");
    }

    [Fact]
    public void Removed_stack_ends_its_deployment_and_loses_its_history()
    {
        var files = new Shop(2) { JobImage = SimulatedImages.LongJob };
        User.Deploy(new(Shop.Name, [.. files.Specs, Shop.Spec("shop_new", "image:2", $"{Shop.Migration}:service_completed_successfully")]));
        Run(5);
        files.Specs.ForEach(spec => User.Remove(spec.Annotations.Name));
        Run(90);
        Assert.Empty(History);
        Assert.Empty(World.Store.View.Services);
    }

    [Fact]
    public void Rejected_canary_takes_the_other_services_back()
    {
        var begun = Begin(new Shop(2) { WithWeb = spec => Operator.WithLabel(spec, "swarm.update.canary", "1") });
        Run(1200);
        Assert.Equal(StepState.Holding, StepOf(Now(begun), Shop.Web).State);
        User.RollBack(Shop.Web);
        Assert.Equal(DeploymentOutcome.Failed, End(begun).Outcome);
        AssertImages("image:1", "image:1");
    }

    [Fact]
    public void Only_the_unchanged_services_have_their_own_spec_as_the_previous_one()
    {
        Release(new Shop(1) { DatabaseImage = "database:2" });
        Assert.False(WayBack.IsRepeated(User.Service(Shop.Database)));
        Release(new Shop(2) { DatabaseImage = "database:2" });
        Assert.Equal((true, false), (WayBack.IsRepeated(User.Service(Shop.Database)), WayBack.IsRepeated(User.Service(Shop.Web))));
    }
}
