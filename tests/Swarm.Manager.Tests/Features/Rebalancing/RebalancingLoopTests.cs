using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Rebalancing;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests.Features.Rebalancing;

public sealed class RebalancingLoopTests
{
    private const int Replicas = 9;

    private readonly LoopDriver _cluster = new(
        new FakeTimeProvider(),
        new OrchestrationLoop(new Random(1)),
        new AllocationLoop(new Random(2)),
        new SchedulingLoop(),
        new ReapingLoop(),
        new RebalancingLoop()
    );

    private IEnumerable<SwarmTask> Running =>
        _cluster.View.Tasks.Where(task => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running });

    private Service Service => _cluster.View.Services.Find("service")!;

    [Fact]
    public void Service_with_the_label_is_balanced_again_after_a_node_has_returned()
    {
        NodeReturns("auto");
        Advance(RebalancingLoop.QuietPeriod - TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(Running, task => task.NodeId == "node2");
        for (var i = 0; i < 30; i++)
        {
            Advance(TimeSpan.FromSeconds(2));
            Assert.InRange(Running.Count(), Replicas, Replicas + 1);
        }

        Assert.Equal([3, 3, 3], PerNode());
    }

    [Fact]
    public void Service_without_the_label_is_not_rebalanced()
    {
        NodeReturns(null);
        Advance(TimeSpan.FromHours(1));
        Assert.Equal([5, 4], PerNode());
    }

    [Fact]
    public void Budget_limits_the_concurrent_moves_and_the_others_follow()
    {
        NodeReturns("1");
        Advance(RebalancingLoop.QuietPeriod);
        Assert.Equal(1, _cluster.View.Tasks.Count(task => task.IsRelocating));
        Advance(TimeSpan.FromSeconds(6));
        Assert.Single(Running, task => task.NodeId == "node2");
        for (var i = 0; i < 10; i++)
        {
            Advance(RebalancingLoop.QuietPeriod / 2);
        }

        Assert.Equal([3, 3, 3], PerNode());
    }

    [Fact]
    public void Rebalance_waits_until_nodes_are_stable_even_after_a_change_of_leader()
    {
        NodeReturns("auto");
        Advance(TimeSpan.FromSeconds(20));
        _cluster.Node("node2", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Pause } });
        _cluster.Node("node2", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Active } });
        Advance(TimeSpan.FromSeconds(20));
        Assert.DoesNotContain(_cluster.View.Tasks, task => task.IsRelocating);
        _cluster.ChangeLeader();
        for (var i = 0; i < 30; i++)
        {
            Advance(TimeSpan.FromSeconds(2));
        }

        Assert.Equal([3, 3, 3], PerNode());
    }

    [Fact]
    public void Failure_on_the_new_node_stops_the_rebalance_until_the_user_intervenes()
    {
        NodeReturns("auto");
        Advance(RebalancingLoop.QuietPeriod);
        _cluster.Report(_cluster.View.TasksOnNode("node2").First(), TaskState.Failed);
        Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(UpdateState.Paused, Service.UpdateStatus!.State);
        var leaving = _cluster.View.Tasks.Count(task => task.IsRelocating);
        Advance(TimeSpan.FromHours(1));
        Assert.Equal(leaving, _cluster.View.Tasks.Count(task => task.IsRelocating));
    }

    private void NodeReturns(string? label)
    {
        _cluster.Node("node0");
        _cluster.Node("node1");
        var labels = ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);
        var spec = new ServiceSpec
        {
            Replicas = Replicas,
            Annotations = new Annotations { Name = "service", Labels = label is null ? labels : labels.Add(RebalanceLabel.Name, label) },
        };
        _cluster.Write(transaction => transaction.Create(new Service { Id = "service", Spec = spec }));
        Advance(TimeSpan.Zero);
        _cluster.Time.Advance(TimeSpan.FromHours(1));
        _cluster.Node("node2");
        Advance(TimeSpan.Zero);
    }

    private IEnumerable<int> PerNode() => Running.GroupBy(task => task.NodeId).Select(node => node.Count()).OrderDescending();

    private void Advance(TimeSpan time)
    {
        _cluster.Time.Advance(time);
        for (var i = 0; i < 2; i++)
        {
            _cluster.Settle();
            _cluster.AgentsCatchUp();
            _cluster.Settle();
        }
    }
}
