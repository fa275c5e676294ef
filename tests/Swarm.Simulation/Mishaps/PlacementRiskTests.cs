using Swarm.Manager.Operations.Checkups;
using Swarm.Rpc.Work;
using Swarm.Simulation.World;
using static Swarm.Simulation.World.RoomWorkload;

namespace Swarm.Simulation.Mishaps;

/// <summary>What the doctor says about room and zones, and whether it comes true.</summary>
public sealed class PlacementRiskTests : RoomTest
{
    private List<Finding> Findings => new PlacementRisks(World.Store.View).Find();

    [Fact]
    public void The_service_that_is_named_is_the_one_that_stops()
    {
        OpenNodes(1);
        Create(Spec("large", 1, 40), Spec("small", 1, 30));
        OpenNodes(2);
        Create(Spec("web", 2, 25), On(Workers[0], Spec("tied", 1, 25)));
        Assert.StartsWith("service small would have no task if node node0 were lost", Assert.Single(Findings).Text);

        Begin(Outage.Power, World.Machines[0]);
        Run(30);
        Assert.Equal(["large", "tied", "web"], Serving.Select(task => task.ServiceName).Order());
    }

    [Fact]
    public void Nodes_may_count_on_the_same_spare_room()
    {
        Create(Spec("a", 1, 60), Spec("b", 1, 60), Spec("c", 1, 60));
        Assert.Empty(Findings);
        Create(Spec("db", 1, 60, "data"));
        Assert.Equal(["a", "b", "c"], Findings.Select(finding => finding.Text.Split(' ')[1]));
    }

    [Fact]
    public void A_cluster_of_one_node_gets_no_warning()
    {
        Begin(Outage.Power, Workers);
        Run(10);
        Workers.ForEach(User.RemoveNode);
        Create(OverZones(Spec("web", 2, 40)));
        Assert.Equal(2, Serving.Count);
        Assert.Empty(Findings);
    }

    [Fact]
    public void A_zone_that_has_returned_is_named_until_the_advice_is_followed()
    {
        World.Machines.ForEach(machine => User.Label(machine, "zone", machine == Workers[2] ? "west" : "east"));
        Create(OverZones(Spec("web", 2, 0)), OverZones(Spec("single", 1, 0)));
        Begin(Outage.Power, Workers[2]);
        Run(20);
        Assert.Empty(Findings);

        Interrupt(Outage.Power, 1, Workers[2]);
        var finding = Assert.Single(Findings);
        Assert.StartsWith("service web has no task where node.labels.zone is west", finding.Text);
        Assert.Equal("spread it: swarm rebalance web", finding.Advice);

        User.Rebalance("web");
        Run(30);
        Assert.Empty(Findings);
    }
}
