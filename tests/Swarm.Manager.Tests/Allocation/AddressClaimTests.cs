using Swarm.Manager.Allocation;
using Swarm.Manager.Orchestration;
using Swarm.Model;

namespace Swarm.Manager.Tests.Allocation;

/// <summary>A slot keeps its claim on addresses. The network has 13: two virtual ones, one for `db`, and ten for 25 workers.</summary>
public sealed class AddressClaimTests : AllocationScenario
{
    public AddressClaimTests()
    {
        Network("one", "10.1.0.0/28");
        Service("db", 1, ["one"]);
        Service("worker", 25, ["one"]);
        Assert.Equal(10, Addresses("worker").Count());
    }

    private SwarmTask Db => Assert.Single(Running, task => task.ServiceId == "db");

    [Fact]
    public void A_crashed_task_returns_while_others_wait_for_an_address()
    {
        for (var crash = 0; crash < 3; crash++)
        {
            Cluster.Report(Db, TaskState.Failed);
            Recover();
            Assert.Equal((crash + 1, 10), (Db.Restarts, Addresses("worker").Count()));
        }
    }

    [Fact]
    public void An_ended_task_keeps_its_address_until_the_orchestrator_has_decided()
    {
        Cluster.Report(Db, TaskState.Failed);
        Assert.False(DecideAlone(new AllocationLoop(new Random(3))));
    }

    [Fact]
    public void A_new_leader_gives_the_address_to_the_replacement()
    {
        Cluster.Report(Db, TaskState.Failed);
        DecideAlone(new OrchestrationLoop(new Random(3)));
        Cluster.ChangeLeader();
        Recover();
        Assert.Equal(1, Db.Restarts);
    }

    [Fact]
    public void A_replacement_comes_before_services_that_wait_for_a_virtual_address()
    {
        for (var number = 0; number < 5; number++)
        {
            Service($"0{number}", 1, ["one"]);
        }

        Cluster.Report(Db, TaskState.Failed);
        Recover();
        Assert.Equal(1, Db.Restarts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replacement_comes_before_the_successors_of_other_slots(bool changesLeader)
    {
        var config = new UpdateConfig { Order = UpdateOrder.StartFirst, Parallelism = 25 };
        Update("worker", spec => spec with { Update = config, Task = spec.Task with { ForceUpdate = 1 } });
        Assert.Contains(Cluster.View.Tasks, task => task is { PredecessorId.Length: > 0, Status.Obstacle: TaskObstacle.Allocation });
        Cluster.Report(Db, TaskState.Failed);
        if (changesLeader)
        {
            DecideAlone(new OrchestrationLoop(new Random(3)));
            Cluster.ChangeLeader();
        }

        Recover();
        Assert.Equal(1, Db.Restarts);
    }

    [Fact]
    public void A_replacement_keeps_its_address_while_it_has_no_node()
    {
        Cluster.Node("node0", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Pause } });
        Cluster.Report(Db, TaskState.Failed);
        Recover();
        var waiting = Cluster.View.TasksOfService("db").Single(task => task.Restarts == 1);
        Assert.Equal((TaskObstacle.NoNode, 1), (waiting.Status.Obstacle, waiting.Networks.Length));
    }

    [Fact]
    public void A_stop_first_update_passes_the_address_on()
    {
        Update("db", spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        Assert.Equal((1, 10), ((int)Db.Spec.ForceUpdate, Addresses("worker").Count()));
    }

    [Fact]
    public void A_drain_passes_the_address_on()
    {
        Cluster.Node("node1");
        Cluster.Node("node0", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Drain } });
        Recover();
        Assert.Equal("node1", Db.NodeId);
    }

    [Theory]
    [InlineData(ServiceMode.Replicated, TaskState.Failed)]
    [InlineData(ServiceMode.ReplicatedJob, TaskState.Failed)]
    [InlineData(ServiceMode.ReplicatedJob, TaskState.Complete)]
    public void A_slot_that_gets_no_further_task_frees_its_address(ServiceMode mode, TaskState end)
    {
        Network("two", "10.2.0.0/29");
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "once" },
            Mode = mode,
            Replicas = 1,
            TotalCompletions = 1,
            Task = new()
            {
                Networks = [new() { Target = "two" }],
                Restart = new() { Condition = RestartCondition.None },
            },
        };
        Cluster.Write(change =>
            change.Create(
                new Service
                {
                    Id = "once",
                    Spec = spec,
                    Job = mode.IsJob() ? new() : null,
                }
            )
        );
        CatchUp();
        Service("other", 3, ["two"]);
        Assert.Equal(2, Addresses("other").Count());

        Cluster.Report(Running.Single(task => task.ServiceId == "once"), end);
        Recover();
        Assert.Equal(3, Addresses("other").Count());
    }

    private void Recover()
    {
        for (var round = 0; round < 10; round++)
        {
            CatchUp();
            Cluster.Time.Advance(TimeSpan.FromSeconds(6));
        }
    }
}
