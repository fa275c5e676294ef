using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

/// <summary>When a deployment runs a job, and what waits for it.</summary>
public sealed class JobTests : DeploymentTest
{
    [Fact]
    public void Deployment_that_changes_nothing_makes_no_record_and_runs_nothing()
    {
        var starts = Starts;
        Assert.Null(Begin(new Shop(1)));
        Run(30);
        Assert.Equal((1, starts), (History.Count, Starts));
    }

    [Fact]
    public void Job_runs_when_only_a_service_that_waits_for_it_changes()
    {
        Assert.Equal(DeploymentOutcome.Completed, Release(new Shop(1) { WebImage = "other" }).Outcome);
        Assert.Equal([0L, 1L], JobTasks.Select(task => task.JobIteration!.Value));
    }

    [Fact]
    public void Job_does_not_run_for_a_change_of_the_database()
    {
        Assert.Equal(DeploymentOutcome.Completed, Release(new Shop(1) { DatabaseImage = "database:2" }).Outcome);
        Assert.Single(JobTasks);
    }

    [Fact]
    public void Job_waits_for_the_database_as_this_deployment_leaves_it()
    {
        var begun = Begin(new Shop(2) { DatabaseImage = $"{SimulatedImages.Slow}:2" });
        Run(7);
        Assert.Equal("waiting for service shop_db to be healthy", StepOf(Now(begun), Shop.Migration).Text);
        Assert.Equal(DeploymentOutcome.Completed, End(begun).Outcome);
    }

    [Fact]
    public void Wait_for_a_job_does_not_use_up_the_deadline_of_an_update()
    {
        var files = new Shop(2)
        {
            JobImage = SimulatedImages.LongJob,
            WithWeb = spec => Operator.WithLabel(spec, UpdateDeadline.Label, "10s"),
        };
        Assert.Equal(DeploymentOutcome.Completed, Release(files).Outcome);
        AssertImages("image:2", "image:2");
    }

    [Theory]
    [InlineData(RestartCondition.OnFailure)]
    [InlineData(RestartCondition.None)]
    public void Failed_job_stops_and_runs_again_with_the_same_files(RestartCondition retries)
    {
        BreakStarts("job:2");
        var failed = Release(new Shop(2) { Retries = retries });
        Assert.Equal((DeploymentOutcome.Failed, "job shop_migrate has failed"), (failed.Outcome, failed.Cause));

        BreakStarts();
        var starts = Starts;
        Run(300);
        Assert.Equal(starts, Starts);
        AssertImages("image:1", "image:1");
        AssertMessages("deployment 2 of stack shop has failed: job shop_migrate has failed");

        Assert.Equal(DeploymentOutcome.Completed, Release(new Shop(2) { Retries = retries }).Outcome);
        AssertImages("image:2", "image:2");
    }

    [Theory]
    [InlineData("image:1", UpdateState.Completed)]
    [InlineData("image:2", UpdateState.Updating)]
    public void Job_of_a_failed_release_blocks_only_another_image(string image, UpdateState state)
    {
        Release(new Shop(2) { JobImage = SimulatedImages.FailingJob });
        User.Update(Shop.Web, spec => Operator.WithImage(spec with { Task = spec.Task with { ForceUpdate = 1 } }, image));
        Run(30);
        Assert.Equal(state, User.Service(Shop.Web).UpdateStatus!.State);
    }

    [Fact]
    public void Release_by_another_command_is_not_overwritten_when_the_job_ends()
    {
        var begun = Begin(new Shop(2) { JobImage = SimulatedImages.LongJob });
        Run(10);
        User.Update(Shop.Web, spec => Operator.WithImage(spec, "hotfix:1"));
        Assert.Equal(DeploymentOutcome.Superseded, End(begun).Outcome);
        Run(30);
        AssertImages("hotfix:1", "image:2");
    }

    [Fact]
    public void New_service_of_a_failed_deployment_starts_only_with_the_next()
    {
        var release = new StackRelease(Shop.Name, [.. new Shop(1).Specs, Shop.Spec("shop_new", "new:1", dependency: null)]);
        BreakStarts("new:1");
        Assert.Equal(DeploymentOutcome.Failed, Release(release).Outcome);
        Run(20);
        BreakStarts();
        Run(120);
        Assert.Empty(ImagesOf("shop_new"));
        Assert.Equal(DeploymentOutcome.Completed, Release(release).Outcome);
    }

    [Fact]
    public void Optional_dependency_that_is_pruned_is_not_waited_for()
    {
        User.Create(Shop.Spec("shop_cache", SimulatedImages.Broken, dependency: null));
        var files = new Shop(2) { WithWeb = spec => Operator.WithLabel(spec, DependencyLabel.Name, "shop_cache:service_healthy:optional") };
        var ended = Release(new StackRelease(Shop.Name, files.Specs) { Removed = [User.Service("shop_cache").Id] });
        Assert.Equal((DeploymentOutcome.Completed, null), (ended.Outcome, User.Service("shop_cache")));
    }

    [Fact]
    public void Service_cannot_change_its_mode_by_making_way_for_itself()
    {
        string[] own = [User.Service(Shop.Web).Id];
        var files = new Shop(2) { WithWeb = spec => spec with { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 1, Update = null } };
        var release = new StackRelease(Shop.Name, files.Specs) { Removed = own, InTheWay = own };
        Assert.Contains("mode change", Assert.Throws<ControlException>(() => User.Deploy(release)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Release_fails_while_the_database_is_down_and_stays_out_when_it_returns()
    {
        BreakStarts("database:1");
        Crash(Serving.Single(task => task.ServiceName == Shop.Database));
        Run(2);
        var failed = Release(new Shop(2));
        Assert.StartsWith(
            "did not begin: waiting for service shop_db to be healthy",
            StepOf(failed, Shop.Migration).Text,
            StringComparison.Ordinal
        );

        BreakStarts();
        Run(120);
        Assert.Single(ImagesOf(Shop.Database));
        Assert.Single(JobTasks);
        AssertImages("image:1", "image:1");
    }

    [Fact]
    public void Later_deployment_waits_for_a_running_job_and_supersedes_the_earlier()
    {
        var earlier = Begin(new Shop(2) { JobImage = SimulatedImages.LongJob });
        Run(15);
        var later = Begin(new Shop(3));
        Run(10);
        Assert.Equal(DeploymentOutcome.Superseded, Now(earlier).Outcome);
        Assert.StartsWith("waiting for job shop_migrate of an earlier", StepOf(Now(later), Shop.Web).Text, StringComparison.Ordinal);

        Assert.Equal(DeploymentOutcome.Completed, End(later).Outcome);
        Assert.All(JobTasks, task => Assert.Equal(TaskState.Complete, task.Status.State));
        Assert.DoesNotContain(Tasks, task => task.Spec.Container.Image == "image:2");
    }

    [Fact]
    public void Only_the_flag_replaces_a_job_that_hangs()
    {
        Begin(new Shop(2) { JobImage = SimulatedImages.EndlessJob });
        Run(15);
        var patient = Begin(new Shop(3));
        Run(3600);
        Assert.Equal((DeploymentOutcome.Running, TaskState.Running), (Now(patient).Outcome, JobTasks[^1].Status.State));
        Assert.Equal(DeploymentOutcome.Completed, End(Begin(new Shop(3), stopsJobs: true)).Outcome);
    }

    [Fact]
    public void Repeated_command_follows_the_deployment_that_runs_across_an_election()
    {
        var files = new Shop(2) { JobImage = SimulatedImages.LongJob };
        var first = Begin(files);
        Run(15);
        ChangeLeader();
        Assert.Equal(first.Key, Begin(files).Key);
        Assert.Equal((DeploymentOutcome.Completed, 2), (End(first).Outcome, JobTasks.Count));
    }

    [Fact]
    public void Scaling_while_the_job_runs_adds_old_replicas_and_outlasts_the_release()
    {
        var begun = Begin(new Shop(2) { JobImage = SimulatedImages.LongJob });
        Run(5);
        User.Update(Shop.Web, spec => spec with { Replicas = 4 });
        Run(15);
        Assert.Equal(5, CountOf("image:1"));
        Assert.Equal((DeploymentOutcome.Completed, 5), (End(begun).Outcome, CountOf("image:2")));
    }

    [Fact]
    public void Secret_of_a_service_that_has_not_begun_cannot_be_removed()
    {
        var secret = User.WithSecret(new(), "key").Task.Container.Secrets;
        var files = new Shop(2)
        {
            JobImage = SimulatedImages.LongJob,
            WithWeb = spec => spec with { Task = spec.Task with { Container = spec.Task.Container with { Secrets = secret } } },
        };
        Begin(files);
        Assert.Contains(Shop.Web, Assert.Throws<ControlException>(() => User.RemoveSecret("key")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Renamed_service_stays_until_the_job_of_its_successor_has_succeeded()
    {
        var port = new EndpointSpec
        {
            Ports =
            [
                new()
                {
                    PublishedPort = 8080,
                    TargetPort = 80,
                    PublishMode = PublishMode.Ingress,
                },
            ],
        };
        User.Update(Shop.Web, spec => spec with { Endpoint = port });
        Run(30);
        string[] old = [User.Service(Shop.Web).Id];
        var files = new Shop(2)
        {
            DatabaseImage = "database:2",
            WithWeb = spec => spec with { Annotations = spec.Annotations with { Name = "shop_front" }, Endpoint = port },
        };
        var failed = Release(
            new StackRelease(Shop.Name, (files with { JobImage = SimulatedImages.FailingJob }).Specs) { Removed = old, InTheWay = old }
        );
        Assert.Equal(DeploymentOutcome.Failed, failed.Outcome);
        Assert.Null(User.Service("shop_front"));
        AssertImages("image:1", "image:1");

        Assert.Equal(
            DeploymentOutcome.Completed,
            Release(new StackRelease(Shop.Name, files.Specs) { Removed = old, InTheWay = old }).Outcome
        );
        Assert.Null(User.Service(Shop.Web));
        Assert.Equal(["image:2"], ImagesOf("shop_front"));
    }

    [Fact]
    public void First_deployment_keeps_trying_after_it_has_failed()
    {
        new Shop(1).Specs.ForEach(spec => User.Remove(spec.Annotations.Name));
        Run(20);
        BreakStarts("job:2");
        Assert.Equal((1, DeploymentOutcome.Failed), (Release(new Shop(2)).Number, History.Single().Outcome));

        BreakStarts();
        Run(30);
        AssertImages("image:2", "image:2");
    }

    [Fact]
    public void Version_that_has_run_before_waits_again_without_a_deployment()
    {
        foreach (var image in new[] { "image:2", "image:1" })
        {
            User.Update(Shop.Web, spec => Operator.WithImage(spec, image));
            Run(30);
        }

        User.Update(Shop.Migration, spec =>
            Operator.WithImage(spec with { Task = spec.Task with { ForceUpdate = 1 } }, SimulatedImages.FailingJob)
        );
        User.Update(Shop.Web, spec => Operator.WithImage(spec, "image:2"));
        Run(60);
        AssertImages("image:1", "image:1");
    }
}
