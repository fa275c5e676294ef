using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Rebalancing;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Scheduling;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Features.Rebalancing;

public sealed class RebalanceTests
{
    private const int Replicas = 9;

    private readonly LoopDriver _cluster = new(
        new FakeTimeProvider(),
        new OrchestrationLoop(new Random(1)),
        new AllocationLoop(new Random(2)),
        new SchedulingLoop(),
        new ReapingLoop()
    );

    private IEnumerable<SwarmTask> Running => _cluster.View.Tasks.Where(task => task.Status.State == TaskState.Running);

    private Service Service => _cluster.View.Services.Find("service")!;

    [Fact]
    public void Returned_node_gets_its_share_without_an_interruption_of_replicas()
    {
        CreateUnbalancedService();
        var moves = Rebalance(Replicas);
        Assert.Equal(3, moves.Count);
        Assert.All(moves, move => Assert.Equal("node2", move.ToNodeId));
        for (var i = 0; i < 12; i++)
        {
            CatchUp();
            Assert.InRange(Running.Count(task => task.DesiredState == TaskState.Running), Replicas, Replicas + 1);
        }

        Assert.Equal([3, 3, 3], Running.GroupBy(task => task.NodeId).Select(node => node.Count()));
        _cluster.Time.Advance(TimeSpan.FromSeconds(6));
        CatchUp();
        Assert.Equal((UpdateState.Completed, "rebalance completed"), (Service.UpdateStatus!.State, Service.UpdateStatus.Message));
        Assert.Empty(Rebalance(Replicas));
    }

    [Fact]
    public void Budget_limits_the_moves_and_a_dry_run_moves_nothing()
    {
        CreateUnbalancedService();
        Assert.Single(RebalancePlan.Of(_cluster.View, Service, 1, _cluster.Time.GetUtcNow()));
        CatchUp();
        Assert.DoesNotContain(Running, task => task.NodeId == "node2");
        Rebalance(1);
        for (var i = 0; i < 4; i++)
        {
            CatchUp();
        }

        Assert.Single(Running, task => task.NodeId == "node2");
    }

    [Fact]
    public void Task_that_fails_on_its_new_node_pauses_the_rebalance_and_the_others_keep_running()
    {
        CreateUnbalancedService(spec =>
            spec with
            {
                Update = new UpdateConfig { Parallelism = 1, FailureAction = FailureAction.Rollback },
            }
        );
        _cluster.Write(transaction => transaction.Update(Service with { PreviousSpec = new ServiceSpec { Replicas = 1 } }));
        Rebalance(Replicas);
        _cluster.Settle();
        _cluster.Report(_cluster.View.TasksOnNode("node2").Single(), TaskState.Failed);
        CatchUp();
        Assert.Equal(UpdateState.Paused, Service.UpdateStatus!.State);
        Assert.Equal(Replicas, (int)Service.Spec.Replicas);
        Assert.True(Running.Count() >= Replicas - 1);
    }

    [Fact]
    public void Constraints_limit_the_possible_moves()
    {
        CreateUnbalancedService(spec =>
            spec with
            {
                Task = spec.Task with { Placement = new Placement { Constraints = ["node.id!=node2"] } },
            }
        );
        Assert.Empty(Rebalance(Replicas));
    }

    [Fact]
    public async Task Service_that_is_being_updated_is_rejected()
    {
        CreateUnbalancedService();
        _cluster.Write(transaction =>
            transaction.Update(Service with { UpdateStatus = new UpdateStatus { State = UpdateState.Updating } })
        );
        var control = new ServiceControl(_cluster.Store, new IdSource(new Random(1)), _cluster.Time);
        var refusal = await Assert.ThrowsAsync<ControlException>(() =>
            control.RebalanceAsync("service", 1, withVolumes: false, CancellationToken.None)
        );
        Assert.Contains("is being updated", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Plan_balances_any_distribution_with_the_fewest_moves() =>
        Gen.Int[0, 12]
            .Array[1, 7]
            .Sample(counts =>
            {
                var store = new MemoryStore(new FakeTimeProvider());
                var transaction = new StoreTransaction().Create(new Service { Id = "service" });
                for (var node = 0; node < counts.Length; node++)
                {
                    transaction.Create(
                        new Node
                        {
                            Id = $"n{node}",
                            Status = new NodeStatus { State = NodeState.Ready },
                        }
                    );
                    for (var i = 0; i < counts[node]; i++)
                    {
                        transaction.Create(
                            new SwarmTask
                            {
                                Id = $"{node}-{i}",
                                ServiceId = "service",
                                NodeId = $"n{node}",
                                DesiredState = TaskState.Running,
                                Status = new() { State = TaskState.Running },
                            }
                        );
                    }
                }

                Assert.True(store.CommitAsync(transaction, CancellationToken.None).Result.IsCommitted);
                var moves = RebalancePlan.Of(store.View, store.View.Services.Find("service")!, 512, DateTimeOffset.UnixEpoch);
                var after = counts.ToArray();
                foreach (var move in moves)
                {
                    after[int.Parse(move.Task.NodeId[1..])]--;
                    after[int.Parse(move.ToNodeId[1..])]++;
                }

                // If the number of tasks is not divisible by the number of nodes, some nodes have one more than the
                // others.
                var (each, rest) = Math.DivRem(counts.Sum(), counts.Length);
                var fewest = counts.OrderDescending().Select((count, i) => Math.Max(0, count - each - (i < rest ? 1 : 0))).Sum();
                return after.Max() - after.Min() <= 1 && moves.Count == fewest;
            });

    /// <summary>Nine replicas on two nodes, and a third node without any.</summary>
    private void CreateUnbalancedService(Func<ServiceSpec, ServiceSpec>? change = null)
    {
        _cluster.Node("node0");
        _cluster.Node("node1");
        var spec = new ServiceSpec
        {
            Replicas = Replicas,
            Annotations = new Annotations { Name = "service" },
        };
        _cluster.Write(transaction => transaction.Create(new Service { Id = "service", Spec = change?.Invoke(spec) ?? spec }));
        CatchUp();
        _cluster.Node("node2");
        CatchUp();
        Assert.Equal(Replicas, Running.Count());
    }

    private IReadOnlyList<TaskMove> Rebalance(int budget)
    {
        var moves = RebalancePlan.Of(_cluster.View, Service, budget, _cluster.Time.GetUtcNow());
        foreach (var move in moves)
        {
            _cluster.Write(transaction => transaction.Update(move.Task with { IsRelocating = true }));
        }

        return moves;
    }

    private void CatchUp()
    {
        _cluster.Settle();
        _cluster.AgentsCatchUp();
        _cluster.Settle();
    }
}
