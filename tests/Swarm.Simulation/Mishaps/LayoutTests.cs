using Swarm.Model;
using Swarm.Simulation.World;
using static Swarm.Simulation.World.RoomWorkload;

namespace Swarm.Simulation.Mishaps;

/// <summary>Placing, scaling down, updating and rebalancing agree on what a good layout is.</summary>
public sealed class LayoutTests : RoomTest
{
    [Fact]
    public void Equal_zones_are_chosen_by_the_load_of_their_nodes()
    {
        Label("zone", "abcd");
        Create([.. Enumerable.Range(0, 9).Select(index => OverZones(Spec($"s{index}", index < 6 ? 1 : 2, 0)))]);
        Assert.Equal([3, 3, 3, 3], World.Machines.Select(machine => machine.Executor.Serving.Count()));
    }

    [Fact]
    public void The_order_that_a_chaos_run_has_drawn_outweighs_the_load()
    {
        Label("swarm.chaos.rank.web", "2103");
        var web = Spec("web", 2, 0);
        var placement = new Placement { SpreadOver = ["node.labels.swarm.chaos.rank.web"] };
        Create(On(World.Machines[2], Spec("other", 3, 0)), web with { Task = web.Task with { Placement = placement } });
        Assert.Equal([0, 1, 1, 0], LayoutOf("web"));
    }

    [Fact]
    public void Scaling_down_empties_no_zone()
    {
        Label("zone", "eeew");
        OpenNodes(3);
        Create(OverZones(Spec("web", 2, 0)));
        OpenNodes(4);
        Scale("web", 4);
        Scale("web", 2);
        Assert.Equal(1, LayoutOf("web")[3]);
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("web-{{.Task.Slot}}", 1)]
    public void Scaling_down_relieves_the_busier_node_unless_the_replicas_differ(string hostname, ulong kept)
    {
        var web = Spec("web", 2, 0);
        Create(web with { Task = web.Task with { Container = web.Task.Container with { Hostname = hostname } } });
        Create(On(World.Machines.Single(machine => machine.Executor.Serving.Any(task => task.Slot == 1)), Spec("other", 2, 0)));
        Scale("web", 1);
        Assert.Equal(kept, Assert.Single(ServingOf("web")).Slot);
    }

    [Theory]
    [InlineData(UpdateOrder.StartFirst)]
    [InlineData(UpdateOrder.StopFirst)]
    public void An_update_that_also_scales_leaves_the_zones_even(UpdateOrder order)
    {
        Label("zone", "aabc");
        Create(
            OverZones(Spec("web", 4, 10)) with
            {
                Update = new() { Order = order, Parallelism = 2 },
            }
        );
        Update(spec => Operator.WithImage(spec, "image:2") with { Replicas = 6 });
        Run(60);
        AssertServing(6, "image:2");
        Assert.Equal([1, 1, 2, 2], LayoutOf("web"));
    }

    [Fact]
    public void A_rebalance_spreads_the_tasks_within_the_fuller_zone()
    {
        Label("zone", "abaa");
        OpenNodes(2);
        Create(OverZones(Spec("web", 3, 0)));
        Assert.Equal([2, 1, 0, 0], LayoutOf("web"));
        OpenNodes(4);
        User.Rebalance("web");
        Run(30);
        Assert.Equal([1, 1, 1, 0], LayoutOf("web"));
    }

    private void Label(string name, string values)
    {
        foreach (var (machine, value) in World.Machines.Zip(values))
        {
            User.Label(machine, name, $"{value}");
        }
    }
}
