using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>Tasks whose nodes have changed since they were placed.</summary>
public sealed class ChangedNodeTests
{
    private const string Reason = "assigned node no longer meets constraints";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    [Fact]
    public void Task_moves_with_its_label_to_another_node_and_reports_the_reason()
    {
        var cluster = Labelled("node0");
        Label(cluster, "node0", null);
        cluster.CatchUp();
        Assert.Equal([TaskState.Pending, TaskState.Running], cluster.Live.Select(task => task.Status.State).Order());
        Label(cluster, "node1", "1");
        cluster.CatchUp();
        Assert.Equal("node1", Assert.Single(cluster.Running).NodeId);
        var left = cluster.Loops.View.TasksOnNode("node0").Single();
        Assert.Equal((TaskState.Shutdown, Reason), (left.Status.State, left.Status.Error));
    }

    [Fact]
    public void New_task_starts_only_after_the_misplaced_one_has_stopped()
    {
        var cluster = Labelled("node0");
        Label(cluster, "node1", "1");
        Label(cluster, "node0", null);
        cluster.Loops.Settle();
        cluster.Loops.AgentsCatchUp();
        cluster.Loops.Settle();
        Assert.Equal(("node1", TaskState.Ready), (cluster.Live.Single().NodeId, cluster.Live.Single().DesiredState));
        cluster.Loops.Report(cluster.Running.Single(), TaskState.Shutdown);
        cluster.Loops.Settle();
        Assert.Equal(TaskState.Running, cluster.Live.Single().DesiredState);
    }

    [Fact]
    public void Label_restored_before_the_task_has_stopped_leaves_one_task_in_the_slot()
    {
        var cluster = Labelled("node0");
        for (var i = 0; i < 5; i++)
        {
            Label(cluster, "node0", null);
            cluster.Loops.Settle();
            Label(cluster, "node0", "1");
            cluster.Loops.Settle();
            Assert.Single(cluster.Live);
        }

        cluster.CatchUp();
        Assert.Equal("node0", Assert.Single(cluster.Running).NodeId);
        Assert.Single(cluster.Live);
    }

    [Fact]
    public void Paused_node_keeps_its_tasks_until_it_is_active_again()
    {
        foreach (var mode in new[] { ServiceMode.Replicated, ServiceMode.Global })
        {
            var cluster = Labelled("node0", mode);
            Availability(cluster, NodeAvailability.Pause);
            Label(cluster, "node0", null);
            cluster.CatchUp();
            Assert.Single(cluster.Running);
            Availability(cluster, NodeAvailability.Active);
            cluster.Pass(Deadline);
            Assert.Empty(cluster.Running);
        }
    }

    [Fact]
    public void Global_service_leaves_a_node_that_is_no_longer_suitable_and_reports_the_reason()
    {
        var cluster = Labelled("node0", ServiceMode.Global);
        Label(cluster, "node1", "1");
        Label(cluster, "node0", null);
        cluster.CatchUp();
        Assert.Equal("node1", Assert.Single(cluster.Running).NodeId);
        Assert.Single(cluster.Live);
        Assert.Equal(Reason, cluster.Loops.View.TasksOnNode("node0").Single().Status.Error);
    }

    [Fact]
    public void Changed_role_hostname_and_engine_labels_also_move_tasks()
    {
        AssertLeaves("node.role==worker", node => node with { Role = NodeRole.Manager });
        AssertLeaves("node.hostname!=b", node => node with { Description = node.Description with { Hostname = "b" } });
        AssertLeaves("engine.labels.disk!=hdd", node =>
            node with
            {
                Description = node.Description with { EngineLabels = node.Description.EngineLabels.SetItem("disk", "hdd") },
            }
        );
    }

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void Newest_tasks_leave_a_node_that_returns_with_less_memory(ServiceMode mode)
    {
        var cluster = new ServiceCluster(nodes: 1);
        cluster.Create(Reserving(600) with { Mode = mode, Replicas = 1 });
        Shrink(cluster, 512);
        cluster.Pass(Deadline);
        Assert.Empty(cluster.Running);
        Assert.Equal("no suitable node (insufficient resources on 1 node)", Assert.Single(cluster.Live).Status.Error);
        Assert.Contains(cluster.Loops.View.Tasks, task => task.Status.Error.StartsWith(Reason, StringComparison.Ordinal));
    }

    [Fact]
    public void Tasks_that_still_fit_stay_on_a_node_that_returns_with_less_memory()
    {
        var cluster = new ServiceCluster(nodes: 1);
        cluster.Create(Reserving(256) with { Replicas = 4 });
        var oldest = cluster
            .Running.OrderBy(task => task.Meta.CreatedAt)
            .ThenBy(task => task.Id, StringComparer.Ordinal)
            .Take(2)
            .Select(task => task.Id)
            .ToList();
        Shrink(cluster, 600);
        cluster.Pass(Deadline);
        Assert.Equal(oldest.Order(), cluster.Running.Select(task => task.Id).Order());
    }

    [Theory]
    [InlineData("1 a Running Running, 2 a Assigned Running", "1")]
    [InlineData("1 a Running Shutdown, 2 a Running Running", "")]
    [InlineData("1 a Pending Running, 2 a Running Running", "")]
    [InlineData("1 a Failed Running, 2 a Running Running", "")]
    public void Only_tasks_that_are_on_the_node_and_stay_there_make_a_newer_one_surplus(string tasks, string surplus)
    {
        var view = new StoredTasks(new ReapingLoop(), Reserving(600), tasks).Loops.View;
        var overcommitted = new OvercommittedNodes();
        overcommitted.Begin(view);
        Assert.Equal(surplus, string.Concat(view.Tasks.Where(overcommitted.IsSurplus).Select(task => task.Id)));
    }

    [Theory]
    [InlineData("gpu=one gpu=two", false)]
    [InlineData("gpu=two", true)]
    [InlineData("gpu=two disk=one", true)]
    public void Task_leaves_a_node_that_has_lost_the_very_device_that_it_was_given(string devices, bool leaves)
    {
        var cluster = new ServiceCluster(nodes: 1);
        Equip("gpu=one");
        cluster.Create(new() { Task = new() { Reservations = new() { Generic = [new() { Kind = "gpu", Value = 1 }] } } });
        var task = cluster.Running.Single();
        Equip(devices);
        cluster.Pass(Deadline);
        Assert.Equal(leaves, cluster.Running.All(running => running.Id != task.Id));

        void Equip(string names)
        {
            var generic = names
                .Split(' ')
                .Select(name => name.Split('='))
                .Select(pair => new GenericResource { Kind = pair[0], NamedValue = pair[1] });
            cluster.Loops.Node("node0", node => node with { Description = new() { Resources = new() { Generic = [.. generic] } } });
        }
    }

    [Fact]
    public void New_constraints_that_the_node_meets_do_not_restart_tasks()
    {
        var cluster = Labelled("node0");
        var task = cluster.Running.Single();
        cluster.Update(Constrained("node.labels.db==1", "node.id==node0"));
        cluster.CatchUp();
        Assert.Equal(task.Id, Assert.Single(cluster.Live).Id);
        cluster.Update(Constrained("node.id==node1"));
        cluster.CatchUp();
        Assert.Equal("node1", Assert.Single(cluster.Running).NodeId);
    }

    [Fact]
    public void Waiting_job_adopts_a_later_change()
    {
        var cluster = new ServiceCluster(nodes: 1);
        var job = new ServiceSpec
        {
            Mode = ServiceMode.ReplicatedJob,
            TotalCompletions = 1,
            Replicas = 1,
        };
        cluster.Create(Constrained("node.id==elsewhere")(job));
        Assert.Equal(TaskState.Pending, cluster.Live.Single().Status.State);
        cluster.Update(Constrained());
        cluster.CatchUp();
        Assert.Equal("node0", Assert.Single(cluster.Running).NodeId);
    }

    private static ServiceSpec Reserving(long mebibytes) =>
        new() { Task = new TaskSpec { Reservations = new Resources { MemoryBytes = mebibytes << 20 } } };

    private static void Shrink(ServiceCluster cluster, long mebibytes) =>
        cluster.Loops.Node("node0", node =>
            node with
            {
                Description = node.Description with { Resources = new Resources { MemoryBytes = mebibytes << 20 } },
            }
        );

    private static void AssertLeaves(string constraint, Func<Node, Node> change)
    {
        var cluster = new ServiceCluster(nodes: 1);
        cluster.Create(Constrained(constraint)(new ServiceSpec { Replicas = 1 }));
        Assert.Single(cluster.Running);
        cluster.Loops.Node("node0", change);
        cluster.Pass(Deadline);
        Assert.Empty(cluster.Running);
    }

    private static ServiceCluster Labelled(string node, ServiceMode mode = ServiceMode.Replicated)
    {
        var cluster = new ServiceCluster(nodes: 2);
        Label(cluster, node, "1");
        cluster.Create(Constrained("node.labels.db==1")(new ServiceSpec { Mode = mode, Replicas = 1 }));
        Assert.Equal(node, Assert.Single(cluster.Running).NodeId);
        return cluster;
    }

    private static Func<ServiceSpec, ServiceSpec> Constrained(params string[] constraints) =>
        spec => spec with { Task = spec.Task with { Placement = new Placement { Constraints = [.. constraints] } } };

    private static void Availability(ServiceCluster cluster, NodeAvailability availability) =>
        cluster.Loops.Node("node0", node => node with { Spec = node.Spec with { Availability = availability } });

    private static void Label(ServiceCluster cluster, string id, string? value) => cluster.Loops.Node(id, node =>
        {
            var labels = node.Spec.Annotations.Labels;
            labels = value is null ? labels.Remove("db") : labels.SetItem("db", value);
            return node with { Spec = node.Spec with { Annotations = node.Spec.Annotations with { Labels = labels } } };
        });
}
