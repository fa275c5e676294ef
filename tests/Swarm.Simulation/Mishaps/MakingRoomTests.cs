using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;
using static Swarm.Simulation.World.RoomWorkload;

namespace Swarm.Simulation.Mishaps;

/// <summary>A rebalance for a task that waits for its only node.</summary>
public sealed class MakingRoomTests : RoomTest
{
    private ServiceSpec Tied => On(World.Machines[0], Spec("db", 1, 60));

    [Theory]
    [InlineData("db", ServiceMode.Replicated, UpdateOrder.StopFirst, 11)]
    [InlineData("db", ServiceMode.Global, UpdateOrder.StartFirst, 12)]
    [InlineData("web", ServiceMode.Replicated, UpdateOrder.StartFirst, 12)]
    public void As_few_tasks_as_needed_move_by_their_own_order(string rebalanced, ServiceMode mode, UpdateOrder order, int fewest)
    {
        Deploy(Spec("web", 12, 21) with { Update = OneByOne with { Order = order } });
        Create(Tied with { Mode = mode });
        Run(120);
        AssertUntouched();
        Assert.EndsWith("`swarm rebalance db` moves other tasks off node node0", ErrorOf("db"));

        User.Rebalance(rebalanced);
        Run(2);
        World.Lead(1);
        Run(60);
        Assert.Single(ServingOf("db"));
        Assert.Equal((12, 15, fewest), (ServingOf("web").Count, Starts, FewestServing));
    }

    [Fact]
    public void An_update_that_needs_more_room_beside_its_data_gets_it()
    {
        Create(Spec("db", 1, 30, "data"), Spec("web", 12, 21));
        User.Update("db", _ => Spec("db", 1, 70, "data"));
        Run(10);
        User.Rebalance("db");
        Run(60);
        Assert.Equal(UpdateState.Completed, User.Service("db").UpdateStatus!.State);
        Assert.Equal(13, Serving.Count);
    }

    [Fact]
    public void A_task_with_the_host_port_moves_and_its_neighbours_stay()
    {
        OpenNodes(1);
        Create(Spec("web", 2, 10), WithHostPort(Spec("front", 1, 0)), WithHostPort(Tied));
        OpenNodes(4);
        User.Rebalance("db");
        Run(30);
        Assert.Equal(["db", "web", "web"], World.Machines[0].Executor.Serving.Select(task => task.ServiceName).Order());
        Assert.Single(ServingOf("front"));
    }

    [Fact]
    public void Replicas_that_write_files_stay()
    {
        var web = Spec("web", 4, 45);
        var container = web.Task.Container with
        {
            Mounts =
            [
                new()
                {
                    Type = MountType.Bind,
                    Source = "/srv/files",
                    Target = "/files",
                },
            ],
        };
        var declared = web.Annotations with { Labels = web.Annotations.Labels.Add(VolumeLabel.Name, "shared") };
        Create(web with { Annotations = declared, Task = web.Task with { Container = container } }, Tied);
        Assert.Contains("have data there", Assert.Throws<ControlException>(() => User.Rebalance("db")).Message);
    }

    [Fact]
    public void A_move_that_is_paused_blocks_no_room()
    {
        Deploy(Spec("web", 12, 21) with { Update = OneByOne });
        Create(Tied);
        BreakStarts("image:1");
        User.Rebalance("db");
        Run(20);
        Assert.Equal(UpdateState.Paused, Status.State);

        Create(Operator.WithImage(On(World.Machines[0], Spec("small", 1, 30)), "other"));
        Assert.Single(ServingOf("small"));
    }

    [Theory]
    [InlineData(15, 10, "too few of the tasks there can move")]
    [InlineData(12, 1, "needs a budget of 2 moves")]
    public void Nothing_moves_unless_the_task_then_fits(int replicas, int budget, string reason)
    {
        Deploy(Spec("web", replicas, 21));
        Create(Tied);
        Assert.Contains(reason, Assert.Throws<ControlException>(() => User.Rebalance("db", budget)).Message);
        Run(30);
        AssertUntouched();
    }
}
