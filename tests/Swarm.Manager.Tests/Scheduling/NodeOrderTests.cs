using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

public sealed class NodeOrderTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Fork_orders_its_changed_nodes_among_those_of_its_origin_however_far_it_is_read(int seed)
    {
        var random = new Random(seed);
        var nodes = Enumerable.Range(0, 30).Select(number => new NodeInfo(new() { Id = $"n{number:00}" })).ToList();
        var origin = new NodeOrder(default);
        nodes.ForEach(origin.MarkChanged);
        var before = origin.Nodes.ToList();
        var fork = origin.Fork();

        for (var step = 0; step < 200; step++)
        {
            var changed = random.Next(nodes.Count);
            nodes[changed] = nodes[changed].Fork(fork.MarkChanged);
            nodes[changed].Set(new() { Id = $"task{step}", DesiredState = TaskState.Running });

            var count = random.Next(step + 1);
            Assert.Equal(nodes.OrderBy(node => node.Active).Take(count), fork.Nodes.Take(count));
        }

        Assert.Equal(before, origin.Nodes);
    }
}
