using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

public sealed class BadUpdateTests : MishapTest
{
    [Theory]
    [InlineData(ServiceMode.Replicated, FailureAction.Pause, UpdateState.Paused)]
    [InlineData(ServiceMode.Replicated, FailureAction.Continue, UpdateState.Updating)]
    [InlineData(ServiceMode.Global, FailureAction.Rollback, UpdateState.RollbackCompleted)]
    public void A_missing_image_stops_nothing(ServiceMode mode, FailureAction action, UpdateState outcome)
    {
        Deploy(
            Web with
            {
                Mode = mode,
                Update = new() { FailureAction = action },
            }
        );
        UpdateTo(SimulatedImages.Missing);
        Run(60);
        AssertUntouched();
        Assert.Equal(outcome, Status.State);
    }

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void An_update_that_fits_no_node_says_so_and_fails_at_its_deadline(ServiceMode mode)
    {
        Deploy(Operator.WithLabel(Web, "swarm.update.timeout", "1m") with { Mode = mode, Update = RollsBack });
        Update(spec => Operator.WithConstraint(spec, "node.labels.disk==sdd"));
        Run(55);
        Assert.StartsWith("update is waiting for a node: no suitable node (scheduling constraints", Status.Message);
        Run(20);
        Assert.Equal(UpdateState.RollbackCompleted, Status.State);
        Assert.Contains("no suitable node", Status.Message);
        AssertUntouched();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(0)]
    public void Full_nodes_are_updated(ulong parallelism)
    {
        var task = Web.Task with
        {
            Reservations = new() { MemoryBytes = 4L << 30 },
            Placement = Web.Task.Placement with { MaxReplicasPerNode = 2 },
        };
        Deploy(
            Web with
            {
                Task = task,
                Update = new() { Parallelism = parallelism },
            }
        );
        UpdateTo(Next);
        Run(120);
        AssertServing(6, Next);
        Assert.Equal(["replaced by an update"], ReasonsOfOriginals());
    }

    [Fact]
    public void A_replica_without_a_node_does_not_block_the_update_of_the_others()
    {
        Deploy(
            Web with
            {
                Replicas = 3,
                Endpoint = new()
                {
                    Ports =
                    [
                        new()
                        {
                            TargetPort = 80,
                            PublishedPort = 80,
                            PublishMode = PublishMode.Host,
                        },
                    ],
                },
            }
        );
        Begin(Outage.Power, Workers[0]);
        Run(10);
        UpdateTo(Next);
        Run(60);
        AssertServing(2, Next);
        Assert.Equal((UpdateState.Completed, 1), (Status.State, FewestServing));
        Heal(Workers[0]);
        Run(30);
        AssertServing(3, Next);
    }

    [Fact]
    public void A_global_update_passes_over_nodes_that_are_down_or_paused_and_they_follow()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        Begin(Outage.Cut, Workers[0]);
        User.Set(Workers[1], NodeAvailability.Pause);
        Run(10);
        UpdateTo(Next);
        Run(40);
        Assert.Equal(UpdateState.Completed, Status.State);
        Assert.Equal([SimulatedImages.Slow, SimulatedImages.Slow, Next], Serving.Select(task => task.Spec.Container.Image));
        Heal(Workers[0]);
        User.Set(Workers[1], NodeAvailability.Active);
        Run(60);
        AssertServing(3, Next);
    }

    [Fact]
    public void A_global_service_leaves_the_nodes_that_a_new_constraint_excludes()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        Update(spec => Operator.WithConstraint(spec, "node.id==node0"));
        Run(40);
        Assert.Equal(("node0", 1, UpdateState.Completed), (Assert.Single(Serving).NodeId, FewestServing, Status.State));
    }

    [Fact]
    public void Failures_add_up_to_the_ratio_although_their_tasks_are_not_restarted()
    {
        var task = Web.Task with { Restart = new() { Condition = RestartCondition.None } };
        Deploy(Web with { Replicas = 4, Task = task, Update = RollsBack with { MaxFailureRatio = 0.5 } });
        UpdateTo(SimulatedImages.Broken);
        Run(90);
        AssertServing(4, SimulatedImages.Slow);
        Assert.Equal((UpdateState.RollbackCompleted, 1), (Status.State, FewestServing));
    }

    [Fact]
    public void An_update_that_continues_after_failures_is_paused_at_its_deadline_if_no_task_runs()
    {
        Deploy(
            Operator.WithLabel(Web, "swarm.update.timeout", "1m") with
            {
                Update = OneByOne with { Order = UpdateOrder.StartFirst, FailureAction = FailureAction.Continue },
            }
        );
        UpdateTo(SimulatedImages.Broken);
        Run(120);
        AssertUntouched();
        Assert.Equal((UpdateState.Paused, UpdateCause.Deadline), (Status.State, Service.Update!.Cause));
        Assert.EndsWith("6 of 6 have failed", Status.Message);
    }

    [Fact]
    public void A_version_that_crashes_soon_after_its_start_takes_only_the_first_slot()
    {
        Deploy(Web);
        UpdateTo(SimulatedImages.Crashing);
        Run(60);
        Assert.Equal((UpdateState.Paused, 5), (Status.State, FewestServing));
    }

    [Fact]
    public void One_crash_after_the_monitor_period_and_the_delay_does_not_fail_the_update()
    {
        Deploy(Web with { Replicas = 3, Update = RollsBack with { Delay = TimeSpan.FromSeconds(40) } });
        UpdateTo(Next);
        Run(30);
        var first = Serving.Single(task => !Originals.Contains(task.Id));
        Run(40);
        Crash(first);
        Run(180);
        AssertServing(3, Next);
        Assert.Equal("update completed", Status.Message);
    }

    [Theory]
    [InlineData(SimulatedImages.Missing, "node.id!=node0")]
    [InlineData(Next, "node.id==typo")]
    public void Slots_keep_their_spec_while_an_update_is_paused_or_stuck(string image, string constraint)
    {
        Deploy(Web);
        Update(spec => Operator.WithImage(Operator.WithConstraint(spec, constraint), image));
        Run(20);
        Serving.ForEach(Crash);
        Run(30);
        AssertServing(6, SimulatedImages.Slow);
        Begin(Outage.Power, Workers[0]);
        User.Set(Workers[1], NodeAvailability.Drain);
        Run(90);
        AssertServing(6, SimulatedImages.Slow);
        Assert.Equal(Workers[2], Home);
    }

    [Fact]
    public void Scaling_neither_resumes_a_paused_update_nor_takes_its_way_back()
    {
        Deploy(Web with { Replicas = 3 });
        UpdateTo(SimulatedImages.Broken);
        Run(20);
        Update(spec => spec with { Replicas = 5 });
        Run(30);
        AssertServing(4, SimulatedImages.Slow);
        RollBack();
        Run(40);
        AssertServing(5, SimulatedImages.Slow);
        Assert.Equal(2, FewestServing);
    }

    [Fact]
    public void A_rollback_after_two_bad_versions_returns_to_the_one_that_ran()
    {
        Deploy(Web);
        UpdateTo(SimulatedImages.Broken);
        Run(20);
        Update(spec => Operator.WithImage(spec, SimulatedImages.Unhealthy) with { Update = RollsBack });
        Run(60);
        AssertServing(6, SimulatedImages.Slow);
        Assert.Equal((UpdateState.RollbackCompleted, 5), (Status.State, FewestServing));
    }

    [Fact]
    public void A_secret_that_a_rollback_would_need_stays_until_the_update_has_completed()
    {
        Deploy(User.WithSecret(Web with { Replicas = 1 }, "old"));
        Update(spec => User.WithSecret(spec, "new"));
        Assert.Throws<ControlException>(() => User.RemoveSecret("old"));
        Run(8);
        Assert.Contains("update", Assert.Throws<ControlException>(() => User.RemoveSecret("old")).Message);
        Run(30);
        User.RemoveSecret("old");
    }

    [Fact]
    public void A_task_that_a_completed_update_has_passed_over_keeps_its_secret_unless_its_node_is_down()
    {
        Deploy(User.WithSecret(Web with { Mode = ServiceMode.Global }, "old"));
        User.Set(Workers[0], NodeAvailability.Pause);
        Update(spec => User.WithSecret(spec, "new"));
        Run(60);
        Assert.Equal(UpdateState.Completed, Status.State);
        Assert.Throws<ControlException>(() => User.RemoveSecret("old"));
        Begin(Outage.Power, Workers[0]);
        Run(10);
        User.RemoveSecret("old");
    }

    [Fact]
    public void Old_tasks_keep_their_port_and_their_name_until_they_are_replaced()
    {
        var network = new Network
        {
            Id = "back",
            Annotations = new() { Name = "back" },
            Pools = [new() { Subnet = "10.9.0.0/24", Gateway = "10.9.0.1" }],
        };
        World.Call(() => World.Write(new Store.StoreTransaction().Create(network)));
        Deploy(Web with { Task = Web.Task with { Networks = [new() { Target = "back" }] }, Endpoint = Publishing(80) });
        var before = Service.Endpoint;
        Update(_ => Operator.WithImage(Web, SimulatedImages.Crashing) with { Endpoint = Publishing(81) });
        Run(30);
        Assert.True(Codec.AreEqual(before, Service.Endpoint));
        Assert.Equal("web", Home.Networks.Tables["back"].Services[Service.Id].Names.Single());
        UpdateTo(Next);
        Run(120);
        Assert.Equal(81, Service.Endpoint.Ports.Single().TargetPort);
        Assert.DoesNotContain(Service.Endpoint.VirtualIps, address => address.NetworkId == "back");

        static EndpointSpec Publishing(int target) => new() { Ports = [new() { PublishedPort = 8080, TargetPort = target }] };
    }

    [Fact]
    public void The_old_version_fails_over_while_the_new_one_does_not_become_healthy()
    {
        Deploy(Web with { Replicas = 1, Update = OneByOne with { Order = UpdateOrder.StartFirst } });
        UpdateTo(SimulatedImages.Hanging);
        Run(20);
        Begin(Outage.Power, Home);
        Run(30);
        Crash(Assert.Single(Serving));
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void The_old_version_returns_with_its_only_node_while_the_new_one_fits_none()
    {
        Deploy(Operator.WithLabel(Operator.WithConstraint(Web, "node.id==node1"), "swarm.drain.timeout", "30s") with { Replicas = 1 });
        Update(spec => Operator.WithConstraint(spec, "node.id==typo"));
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(60);
        User.Set(Workers[0], NodeAvailability.Active);
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void Scaling_a_paused_update_uses_the_previous_spec_even_if_no_task_has_it()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(SimulatedImages.Broken);
        Run(20);
        Update(spec => spec with { Replicas = 3 });
        Run(30);
        AssertServing(2, SimulatedImages.Slow);
    }

    [Fact]
    public void A_spec_whose_failures_were_tolerated_does_not_become_the_target_of_a_rollback()
    {
        Deploy(Web with { Replicas = 1, Update = OneByOne with { FailureAction = FailureAction.Continue } });
        UpdateTo(SimulatedImages.Missing);
        Run(20);
        Update(spec => spec with { Replicas = 2 });
        Assert.Equal(SimulatedImages.Slow, Service.PreviousSpec!.Task.Container.Image);
    }

    [Fact]
    public void A_new_constraint_moves_a_task_off_its_dead_node()
    {
        Deploy(Operator.WithConstraint(Web, "node.id==node1") with { Replicas = 1 });
        Begin(Outage.Power, Home);
        Run(20);
        Update(spec => Operator.WithConstraint(spec, "node.id==node2"));
        Run(20);
        Assert.Equal(("node2", UpdateState.Completed), (Home.Id, Status.State));
    }

    [Fact]
    public void Scaling_does_not_renew_the_attempts_of_the_restart_policy()
    {
        var spec = Web with { Replicas = 1, Task = Web.Task with { Restart = new() { MaxAttempts = 2 } } };
        User.Create(Operator.WithImage(spec, SimulatedImages.Unhealthy));
        Run(15);
        Update(current => current with { Replicas = 2 });
        Run(120);
        Assert.Equal(6, Starts);
    }
}
