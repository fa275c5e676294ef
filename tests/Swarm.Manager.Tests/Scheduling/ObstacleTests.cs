using Swarm.Manager.Dispatch;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

public sealed class ObstacleTests
{
    private static readonly SwarmTask Assigned = new()
    {
        NodeId = "n1",
        Status = new() { State = TaskState.Assigned },
    };

    [Fact]
    public void Task_has_its_obstacle_until_it_gets_a_node()
    {
        var cluster = new ServiceCluster(nodes: 0);
        cluster.Create(new ServiceSpec { Replicas = 1 });
        Assert.Equal(TaskObstacle.NoNode, cluster.Live.Single().Status.Obstacle);

        cluster.Loops.Node("n1");
        cluster.Loops.Settle();
        Assert.Equal(TaskObstacle.None, cluster.Live.Single().Status.Obstacle);
    }

    [Fact]
    public void Missing_dependency_is_an_obstacle()
    {
        var cluster = new ServiceCluster(nodes: 1);
        var labels = new Annotations().Labels.Add(DependencyLabel.Name, "db:service_healthy");
        cluster.Create(
            new ServiceSpec
            {
                Replicas = 1,
                Annotations = new() { Name = "web", Labels = labels },
            }
        );

        Assert.Equal(TaskObstacle.Dependency, cluster.Live.Single().Status.Obstacle);
    }

    [Theory]
    [InlineData(TaskState.Preparing, "waiting for network back", "", TaskObstacle.Network)]
    [InlineData(TaskState.Rejected, "pulling", "write: no space left on device", TaskObstacle.DiskFull)]
    [InlineData(TaskState.Rejected, "pulling", "connection refused", TaskObstacle.NoImage)]
    [InlineData(TaskState.Failed, "started", "task: unhealthy container", TaskObstacle.Unhealthy)]
    [InlineData(TaskState.Failed, "started", "task: non-zero exit (1)", TaskObstacle.None)]
    public void Report_of_an_older_node_gets_its_obstacle(TaskState state, string message, string error, TaskObstacle expected)
    {
        var stored = StatusRules.Apply(
            Assigned,
            "n1",
            new()
            {
                State = state,
                Message = message,
                Error = error,
            },
            default
        );

        Assert.Equal(expected, stored!.Status.Obstacle);
    }

    [Fact]
    public void Remedy_does_not_depend_on_the_wording()
    {
        var failed = Assigned with
        {
            Status = new() { State = TaskState.Failed, Obstacle = TaskObstacle.OutOfMemory },
        };

        Assert.Contains("--limit-memory", TaskRemedy.Of(failed));
    }
}
