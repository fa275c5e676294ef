using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

public sealed class DrainTests : MishapTest
{
    [Theory]
    [InlineData(UpdateOrder.StartFirst, 1, 1, 1)]
    [InlineData(UpdateOrder.StopFirst, 2, 1, 1)]
    [InlineData(UpdateOrder.StopFirst, 9, 2, 7)]
    public void Nodes_are_drained_in_turn_by_the_order_and_parallelism_of_updates(
        UpdateOrder order,
        int replicas,
        ulong parallelism,
        int fewest
    )
    {
        Deploy(
            Web with
            {
                Replicas = (ulong)replicas,
                Update = new() { Order = order, Parallelism = parallelism },
            }
        );
        foreach (var worker in Workers)
        {
            User.Set(worker, NodeAvailability.Drain);
            for (var second = 0; worker.Executor.Running.Any(); second++)
            {
                Assert.True(second < 90, $"{worker.Id} still has tasks");
                Run(1);
            }

            User.Set(worker, NodeAvailability.Active);
        }

        Run(20);
        Assert.Equal((replicas, fewest), (Serving.Count, FewestServing));
        Assert.All(ReasonsOfOriginals(), reason => Assert.Matches("^node node. was drained$", reason));
    }

    [Fact]
    public void The_last_task_stays_until_the_deadline_if_no_node_can_take_it()
    {
        Deploy(Operator.WithLabel(Operator.WithConstraint(Web, "node.id==node1"), "swarm.drain.timeout", "2m") with { Replicas = 1 });
        User.Set(Home, NodeAvailability.Drain);
        Run(115);
        AssertUntouched();
        Run(15);
        Assert.Empty(Serving);
    }

    [Fact]
    public void A_task_that_no_node_can_take_stops_early_if_the_service_runs_elsewhere()
    {
        Deploy(Web with { Task = Web.Task with { Placement = Web.Task.Placement with { MaxReplicasPerNode = 2 } } });
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(40);
        Assert.Empty(Workers[0].Executor.Running);
    }

    [Fact]
    public void A_drain_that_is_taken_back_keeps_the_tasks()
    {
        Deploy(Web with { Update = OneByOne with { Order = UpdateOrder.StartFirst } });
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(5);
        User.Set(Workers[0], NodeAvailability.Active);
        Run(600);
        AssertUntouched();
    }

    [Fact]
    public void A_mistyped_label_of_a_node_can_be_corrected_before_its_tasks_stop()
    {
        Label("ssd");
        Deploy(Operator.WithConstraint(Web, "node.labels.disk==ssd"));
        Label("sdd");
        Run(60);
        Label("ssd");
        Run(600);
        AssertUntouched();
    }

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void A_mistyped_constraint_does_not_evict_tasks_that_were_created_with_a_former_label(ServiceMode mode)
    {
        Label("ssd");
        Deploy(Operator.WithConstraint(Web, "node.labels.disk==ssd") with { Mode = mode });
        Update(spec => Operator.WithConstraint(spec, "node.id==node1"));
        Label("nvme");
        Run(600);
        Update(spec => Operator.WithConstraint(spec, "node.id==typo"));
        Run(600);
        AssertUntouched();
    }

    [Fact]
    public void A_drain_through_a_manager_whose_clock_is_ahead_is_not_overdue()
    {
        Deploy(Web);
        var node = World.Store.View.Nodes.Find("node1")! with
        {
            Spec = new() { Availability = NodeAvailability.Drain },
            DrainedAt = World.Time.GetUtcNow().AddMinutes(1),
        };
        World.Call(() => World.Write(new Store.StoreTransaction().Update(node)));
        Run(60);
        Assert.Equal((6, 5), (Serving.Count, FewestServing));
    }

    [Fact]
    public void A_job_finishes_on_a_drained_node_instead_of_starting_again()
    {
        User.Create(Web with { Mode = ServiceMode.ReplicatedJob, Replicas = 3, TotalCompletions = 3 });
        Run(5);
        User.Set(Workers[0], NodeAvailability.Drain);
        Run(30);
        Assert.Equal(Enumerable.Repeat(TaskState.Complete, 3), Tasks.Select(task => task.Status.State));
    }

    private void Label(string disk) =>
        User.Change(Workers[0], spec => spec with { Annotations = new() { Labels = spec.Annotations.Labels.SetItem("disk", disk) } });
}
