using Swarm.Manager.Allocation;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests.Allocation;

/// <summary>A task that no node can take holds no address. Each node has the memory for three workers.</summary>
public sealed class UnplaceableTaskTests : AllocationScenario
{
    private IEnumerable<SwarmTask> Workers => Cluster.View.TasksOfService("worker").Where(task => task.DesiredState <= TaskState.Running);

    private IEnumerable<SwarmTask> Waiting => Workers.Where(task => task.Status.State < TaskState.Assigned);

    [Fact]
    public void Workers_without_a_node_leave_the_addresses_to_other_services()
    {
        CreateWorkers("10.1.0.0/24", replicas: 300);
        Assert.Equal(297, Waiting.Count(task => task is { Networks.IsEmpty: true, Status.Obstacle: TaskObstacle.NoNode }));
        Assert.Equal(4, AddressUse.Of(Cluster.View)["one"].Demand);

        Service("web", 100, ["one"]);
        Assert.Equal(100, Addresses("web").Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void They_start_with_addresses_when_a_node_has_room(bool changesLeader)
    {
        CreateWorkers("10.1.0.0/24", replicas: 300);
        Cluster.Node("node1");
        if (changesLeader)
        {
            DecideAlone(new SchedulingLoop());
            Cluster.ChangeLeader();
        }

        CatchUp();
        Assert.Equal(6, Addresses("worker").Distinct().Count());
        Assert.Equal(6, Workers.Count(task => !task.Networks.IsEmpty));
        Assert.All(Running, task => Assert.Equal(PlacementCriterion.OnlyNode, task.PlacementReason!.Criterion));
    }

    [Fact]
    public void A_task_of_a_global_service_gets_its_address_when_its_node_has_room()
    {
        CreateWorkers("10.1.0.0/24", replicas: 3);
        Create("agent", new() { Mode = ServiceMode.Global });
        Assert.Empty(Assert.Single(Cluster.View.TasksOfService("agent")).Networks);

        Update("worker", spec => spec with { Replicas = 2 });
        Assert.Single(Addresses("agent"));
    }

    [Fact]
    public void A_task_that_gets_no_address_leaves_its_room_to_others()
    {
        CreateWorkers("10.1.0.0/28", replicas: 10);
        Service("web", 8, ["one"]);
        Cluster.Node("node1");
        CatchUp();
        Assert.All(Waiting, task => Assert.Equal((null, TaskObstacle.Allocation), (task.KeptPlace, task.Status.Obstacle)));

        Update("web", spec => spec with { Replicas = 1 });
        Assert.Equal(6, Addresses("worker").Count());
        Assert.Equal(4, Waiting.Count(task => task is { Networks.IsEmpty: true, Status.Obstacle: TaskObstacle.NoNode }));
    }

    [Fact]
    public void Replicas_that_wait_for_an_address_do_not_hold_up_an_update()
    {
        Network("one", "10.1.0.0/29");
        Service("worker", 6, ["one"]);
        Assert.Equal(2, Waiting.Count());

        Update("worker", spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        for (var round = 0; round < 10; round++)
        {
            CatchUp();
            Cluster.Time.Advance(TimeSpan.FromSeconds(6));
        }

        Assert.Equal(4, Running.Count(task => task.Spec.ForceUpdate == 1));
    }

    [Fact]
    public void The_last_free_address_does_not_pass_through_all_waiting_tasks()
    {
        CreateWorkers("10.1.0.0/29", replicas: 3);
        var before = Cluster.View.Index;
        Update("worker", spec => spec with { Replicas = 300 });
        Assert.Equal(297, Waiting.Count(task => task.Status.Obstacle == TaskObstacle.NoNode));
        Assert.InRange(Cluster.View.Index - before, 1, 30);
    }

    [Fact]
    public void An_address_that_is_freed_later_does_not_pass_through_all_waiting_tasks()
    {
        CreateWorkers("10.1.0.0/29", replicas: 300);
        Service("web", 1, ["one"]);
        Cluster.Node("node1");
        CatchUp();
        Cluster.Node("node1", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Pause } });
        var before = Cluster.View.Index;

        Cluster.Write(change => change.Delete(Cluster.View.Services.Find("web")!));
        CatchUp();

        Assert.Equal(297, Waiting.Count(task => task.Status.Obstacle == TaskObstacle.NoNode));
        Assert.InRange(Cluster.View.Index - before, 1, 30);
    }

    /// <summary>Such a leader assigns each Pending task, and gives each New one its addresses first.</summary>
    [Fact]
    public void A_task_without_addresses_is_stored_as_new_for_a_leader_of_the_previous_release()
    {
        CreateWorkers("10.1.0.0/24", replicas: 4);
        Assert.Equal(TaskState.New, Assert.Single(Waiting).Status.State);
    }

    [Fact]
    public void A_task_that_an_earlier_leader_has_left_waiting_gives_its_address_back()
    {
        CreateWorkers("10.1.0.0/24", replicas: 4);
        var task = Assert.Single(Waiting);
        var attachment = new NetworkAttachment { NetworkId = "one", Addresses = ["10.1.0.99/24"] };
        Cluster.Write(change =>
            change.Update(task with { Networks = [attachment], Status = task.Status with { State = TaskState.Pending } })
        );
        Cluster.ChangeLeader();
        CatchUp();
        Assert.Empty(Assert.Single(Waiting).Networks);
    }

    [Fact]
    public void A_task_that_finds_a_node_takes_one_commit_for_its_address_and_one_for_its_node()
    {
        CreateWorkers("10.1.0.0/24", replicas: 1);
        var service = Cluster.View.Services.Find("worker")!;
        Cluster.Write(change => change.Update(service with { Spec = service.Spec with { Replicas = 2 } }));
        Cluster.Step();
        Assert.Single(Workers, task => task is { Status.State: TaskState.Assigned, Networks.Length: 1 });
    }

    private void CreateWorkers(string subnet, ulong replicas)
    {
        Network("one", subnet);
        Create("worker", new() { Replicas = replicas });
    }

    private void Create(string id, ServiceSpec spec)
    {
        var task = new TaskSpec
        {
            Networks = [new() { Target = "one" }],
            Reservations = new() { MemoryBytes = 300 << 20 },
        };
        Cluster.Write(change =>
            change.Create(
                new Service
                {
                    Id = id,
                    Spec = spec with
                    {
                        Annotations = new() { Name = id },
                        Task = task,
                    },
                }
            )
        );
        CatchUp();
    }
}
