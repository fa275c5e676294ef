using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration.Rollout;

/// <summary>A start-first update whose new tasks do not fit on any node, and the changes that unblock it.</summary>
public sealed class WaitingUpdateTests
{
    private static readonly UpdateConfig StartFirst = new() { Parallelism = 1, Order = UpdateOrder.StartFirst };
    private static readonly UpdateConfig StopFirst = StartFirst with { Order = UpdateOrder.StopFirst };

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void Stop_first_order_unblocks_a_waiting_update(ServiceMode mode)
    {
        var cluster = Waiting(nodes: 2, replicas: 2, mode);
        cluster.Update(spec => spec with { Update = StopFirst });
        cluster.CatchUp();
        AssertUpdated(cluster, tasks: 2);
    }

    [Fact]
    public void Stop_first_order_starts_the_new_task_only_after_the_old_one_has_stopped()
    {
        var cluster = Waiting(nodes: 1, replicas: 1);
        cluster.Update(spec => spec with { Update = StopFirst });
        cluster.Loops.Settle();
        Assert.Equal(TaskState.Running, Assert.Single(cluster.Running).DesiredState);
        cluster.Loops.AgentsCatchUp();
        cluster.Loops.Settle();
        var old = Assert.Single(cluster.Running);
        Assert.Equal(TaskState.Shutdown, old.DesiredState);
        Assert.Equal(TaskState.Ready, Assert.Single(cluster.Live).DesiredState);
        cluster.Loops.Report(old, TaskState.Shutdown);
        cluster.Loops.Settle();
        Assert.Equal(TaskState.Running, Assert.Single(cluster.Live).DesiredState);
    }

    [Fact]
    public void Stop_first_order_stops_no_more_tasks_than_the_parallelism_allows()
    {
        var cluster = Waiting(nodes: 4, replicas: 4, config: StartFirst with { Parallelism = 4 });
        cluster.Update(spec => spec with { Update = StopFirst });
        cluster.Loops.Settle();
        cluster.Loops.AgentsCatchUp();
        cluster.Loops.Settle();
        Assert.Equal(3, cluster.Running.Count(task => task.DesiredState == TaskState.Running));
        cluster.CatchUp();
        AssertUpdated(cluster, tasks: 4);
    }

    [Fact]
    public void Order_of_a_later_change_applies_to_a_new_task_that_is_starting()
    {
        var cluster = new ServiceCluster(nodes: 2);
        cluster.Create(new ServiceSpec { Replicas = 1, Update = StartFirst });
        cluster.Update(Forced(1));
        cluster.Loops.Settle();
        var starting = cluster.Live.Single(task => task.Spec.ForceUpdate == 1);
        cluster.Loops.Report(starting, TaskState.Starting);
        cluster.Update(spec => spec with { Update = StopFirst });
        cluster.Loops.Settle();
        Assert.Equal(starting.Id, Assert.Single(cluster.Live).Id);
    }

    [Fact]
    public void Higher_limit_of_replicas_per_node_unblocks_a_waiting_update()
    {
        var cluster = Waiting(nodes: 1, replicas: 1);
        cluster.Update(Placed(placement => placement with { MaxReplicasPerNode = 2 }));
        cluster.CatchUp();
        AssertUpdated(cluster, tasks: 1);
    }

    [Fact]
    public void Different_constraint_unblocks_a_waiting_update()
    {
        var cluster = new ServiceCluster(nodes: 2);
        cluster.Create(new ServiceSpec { Replicas = 1, Update = StartFirst });
        cluster.Update(Placed(placement => placement with { Constraints = ["node.id==elsewhere"] }));
        cluster.CatchUp();
        Assert.Equal(2, cluster.Live.Count());
        cluster.Update(Placed(placement => placement with { Constraints = ["node.id==node1"] }));
        cluster.CatchUp();
        Assert.Equal("node1", Assert.Single(cluster.Live).NodeId);
        Assert.Single(cluster.Running);
    }

    [Fact]
    public void Image_for_the_nodes_platform_unblocks_a_waiting_update()
    {
        var cluster = new ServiceCluster(nodes: 1);
        cluster.Create(new ServiceSpec { Replicas = 1, Update = StartFirst });
        cluster.Update(Placed(placement => placement with { Platforms = [new Platform { Os = "plan9" }] }));
        cluster.CatchUp();
        Assert.Equal(2, cluster.Live.Count());
        cluster.Update(spec => Forced(1)(Placed(placement => placement with { Platforms = [] })(spec)));
        cluster.CatchUp();
        AssertUpdated(cluster, tasks: 1);
    }

    [Fact]
    public void Fewer_replicas_unblock_a_waiting_update()
    {
        var cluster = Waiting(nodes: 3, replicas: 3);
        cluster.Update(spec => spec with { Replicas = 2 });
        cluster.CatchUp();
        AssertUpdated(cluster, tasks: 2);
    }

    [Fact]
    public void Change_that_frees_no_resources_stops_no_tasks()
    {
        var cluster = Waiting(nodes: 1, replicas: 1);
        var old = cluster.Running.Single();
        cluster.Update(spec => spec with { Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.SetItem("team", "a") } });
        cluster.CatchUp();
        cluster.Update(Forced(2));
        cluster.CatchUp();
        Assert.Equal((old.Id, TaskState.Running), (cluster.Running.Single().Id, cluster.Running.Single().DesiredState));
    }

    [Fact]
    public void New_image_is_tried_at_once_after_rejections_of_the_previous_one()
    {
        var cluster = new ServiceCluster(nodes: 1);
        cluster.Create(new ServiceSpec { Replicas = 1 });
        for (var i = 0; i < 5; i++)
        {
            cluster.Loops.Report(cluster.Live.Single(), TaskState.Rejected);
            cluster.Loops.Settle();
            cluster.Loops.Time.Advance(TimeSpan.FromMinutes(3));
            cluster.Loops.Settle();
        }

        cluster.Loops.Report(cluster.Live.Single(), TaskState.Rejected);
        cluster.Update(Forced(1));
        cluster.CatchUp();
        AssertUpdated(cluster, tasks: 1);
    }

    /// <summary>A service that fills its nodes, and an update whose new tasks do not fit beside the old ones.</summary>
    private static ServiceCluster Waiting(int nodes, ulong replicas, ServiceMode mode = ServiceMode.Replicated, UpdateConfig? config = null)
    {
        var cluster = new ServiceCluster(nodes);
        cluster.Create(
            new ServiceSpec
            {
                Mode = mode,
                Replicas = replicas,
                Update = config ?? StartFirst,
                Task = new TaskSpec { Placement = new Placement { MaxReplicasPerNode = 1 } },
            }
        );
        cluster.Update(Forced(1));
        cluster.CatchUp();
        Assert.Contains(cluster.Live, task => task.Status.State == TaskState.Pending);
        Assert.All(cluster.Running, task => Assert.Equal(0UL, task.Spec.ForceUpdate));
        return cluster;
    }

    private static void AssertUpdated(ServiceCluster cluster, int tasks)
    {
        cluster.Pass(StartFirst.Monitor);
        Assert.Equal(tasks, cluster.Live.Count());
        Assert.Equal(tasks, cluster.Running.Count());
        Assert.All(cluster.Running, task => Assert.Equal(1UL, task.Spec.ForceUpdate));
        cluster.Loops.Time.Advance(TimeSpan.FromMinutes(1));
        cluster.Loops.Settle();
        Assert.True(cluster.Service.UpdateStatus?.State is null or UpdateState.Completed, $"{cluster.Service.UpdateStatus}");
    }

    private static Func<ServiceSpec, ServiceSpec> Forced(ulong force) =>
        spec => spec with { Task = spec.Task with { ForceUpdate = force } };

    private static Func<ServiceSpec, ServiceSpec> Placed(Func<Placement, Placement> change) =>
        spec => spec with { Task = spec.Task with { Placement = change(spec.Task.Placement), ForceUpdate = 1 } };
}
