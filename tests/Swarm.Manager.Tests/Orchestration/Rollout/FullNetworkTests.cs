using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration.Rollout;

/// <summary>A stop-first update of four tasks, on networks that have five addresses. One of them is the service's own.</summary>
public sealed class FullNetworkTests
{
    private readonly ServiceCluster _cluster = new(nodes: 1);

    public FullNetworkTests()
    {
        foreach (var (index, name) in "a b".Split(' ').Index())
        {
            var network = new Network
            {
                Id = name,
                Annotations = new() { Name = name },
                Pools = [new() { Subnet = $"10.{index + 1}.0.0/29", Gateway = $"10.{index + 1}.0.1" }],
            };
            _cluster.Loops.Write(change => change.Create(network));
        }

        _cluster.Create(
            new()
            {
                Replicas = 4,
                Task = new() { Networks = [new() { Target = "a" }] },
            }
        );
        Assert.Equal(4, _cluster.Running.Count());
    }

    private int Old => _cluster.Running.Count(task => task.Spec.ForceUpdate == 0);

    [Fact]
    public void Each_old_task_gives_its_address_to_its_successor()
    {
        Update(task => task);
        Assert.Equal((UpdateState.Completed, 0), (_cluster.Service.UpdateStatus!.State, Old));
    }

    [Fact]
    public void No_further_task_is_stopped_once_a_successor_has_found_no_node()
    {
        Update(task => task with { Placement = new() { Constraints = ["node.id==typo"] } });
        Assert.Equal(3, Old);
    }

    [Fact]
    public void No_task_is_stopped_while_its_successor_lacks_an_address_on_another_network()
    {
        var other = new ServiceSpec
        {
            Annotations = new() { Name = "other" },
            Replicas = 4,
            Task = new() { ForceUpdate = 1, Networks = [new() { Target = "b" }] },
        };
        _cluster.Loops.Write(change => change.Create(new Service { Id = "other", Spec = other }));
        _cluster.CatchUp();
        Update(task => task with { Networks = [.. task.Networks, new() { Target = "b" }] });
        Assert.Equal(4, Old);
        Assert.StartsWith("update is waiting for a free address", _cluster.Service.UpdateStatus!.Message);
    }

    [Theory]
    [InlineData(TaskObstacle.None, false)]
    [InlineData(TaskObstacle.Allocation, true)]
    public void A_successor_needs_the_address_of_its_predecessor_only_after_the_allocator_has_tried(TaskObstacle obstacle, bool needs)
    {
        var successor = new SwarmTask
        {
            Status = new() { State = TaskState.New, Obstacle = obstacle },
        };
        Assert.Equal(needs, AddressGate.NeedsAddressOfHolder(_cluster.NewPass(), successor));
    }

    private void Update(Func<TaskSpec, TaskSpec> change)
    {
        _cluster.Update(spec => spec with { Task = change(spec.Task) with { ForceUpdate = 1 } });
        _cluster.Pass(TimeSpan.FromSeconds(6));
        _cluster.Pass(TimeSpan.FromSeconds(6));
    }
}
