using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

public sealed class WaitingSuccessorTests
{
    [Fact]
    public void Successor_takes_the_place_of_a_predecessor_that_gets_its_node_late()
    {
        var cluster = new ServiceCluster(nodes: 2);
        var spec = new ServiceSpec
        {
            Replicas = 2,
            Task = new() { Placement = new() { MaxReplicasPerNode = 1 } },
        };
        cluster.Create(spec);
        cluster.Pass(TimeSpan.FromMinutes(1));
        SetAvailability(NodeAvailability.Drain);
        cluster.Update(old => old with { Task = old.Task with { Container = new() { Image = "next" } } });
        cluster.Pass(TimeSpan.FromMinutes(1));

        SetAvailability(NodeAvailability.Active);

        Assert.Equal(["next", "next"], cluster.Running.Select(task => task.Spec.Container.Image));

        void SetAvailability(NodeAvailability availability)
        {
            cluster.Loops.Node("node1", node => node with { Spec = node.Spec with { Availability = availability } });
            cluster.Pass(TimeSpan.FromMinutes(1));
        }
    }
}
