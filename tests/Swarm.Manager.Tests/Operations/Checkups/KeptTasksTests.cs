using Swarm.Manager.Operations.Checkups;
using Swarm.Model;

namespace Swarm.Manager.Tests.Operations.Checkups;

public sealed class KeptTasksTests
{
    private readonly ServiceCluster _cluster = new(nodes: 0);

    public KeptTasksTests()
    {
        _cluster.Loops.Node("node0", node => node with { Description = new() { Hostname = "w1" } });
        _cluster.Create(
            new ServiceSpec
            {
                Annotations = new() { Name = "web" },
                Replicas = 2,
            }
        );
    }

    private DateTimeOffset Now => _cluster.Loops.Time.GetUtcNow();

    private IEnumerable<string> Messages => KeptTasks.Conditions(_cluster.Loops.View).Select(condition => condition.Message);

    [Fact]
    public void Awaited_node_is_reported_until_its_tasks_have_successors()
    {
        _cluster.Loops.Node("node0", node => node with { Status = new()
                {
                    State = NodeState.Down,
                    Since = Now,
                    IsAwaited = true,
                } });
        _cluster.Pass(TimeSpan.FromSeconds(44));
        Assert.Equal(["node w1 is down but may return, so its tasks are replaced only after 45 s"], Messages);
        _cluster.Pass(TimeSpan.FromSeconds(1));
        Assert.Empty(Messages);
    }

    [Fact]
    public void Drained_node_is_reported_until_its_tasks_have_left()
    {
        _cluster.Loops.Node("node0", node => node with { Spec = new() { Availability = NodeAvailability.Drain } });
        _cluster.CatchUp();
        Assert.Equal(["tasks of web still run on node w1, which is drained"], Messages);
        _cluster.Loops.Node("node1");
        _cluster.Pass(TimeSpan.FromSeconds(5));
        Assert.Empty(Messages);
    }

    [Fact]
    public void Replicas_on_one_node_are_reported_only_if_another_could_take_some()
    {
        Assert.Empty(new PlacementRisks(_cluster.Loops.View).Find());
        _cluster.Loops.Node("node1");
        Assert.Equal("spread them: swarm rebalance web", Assert.Single(new PlacementRisks(_cluster.Loops.View).Find()).Advice);
    }
}
