using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

public sealed class StartFirstSpreadTests
{
    [Theory]
    [InlineData(2, 1, 0)]
    [InlineData(2, 1, 2)]
    [InlineData(3, 2, 0)]
    public void Update_keeps_one_replica_on_each_node(int nodes, ulong parallelism, ulong limit)
    {
        var cluster = new ServiceCluster(nodes);
        var spec = new ServiceSpec
        {
            Replicas = (ulong)nodes,
            Task = new() { Placement = new() { MaxReplicasPerNode = limit } },
            Update = new() { Order = UpdateOrder.StartFirst, Parallelism = parallelism },
        };
        cluster.Create(spec);

        cluster.Update(old => old with { Task = old.Task with { Container = new() { Image = "next" } } });
        for (var step = 0; step < nodes; step++)
        {
            cluster.Pass(TimeSpan.FromMinutes(1));
        }

        Assert.All(cluster.Running, task => Assert.Equal("next", task.Spec.Container.Image));
        Assert.Equal(nodes, cluster.Running.DistinctBy(task => task.NodeId).Count());
    }
}
