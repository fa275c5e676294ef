using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;

namespace Swarm.Manager.Tests.Allocation;

/// <summary>A /29 has five addresses beside its gateway.</summary>
public sealed class AddressRoomTests : AllocationScenario
{
    [Fact]
    public void Service_that_takes_the_last_address_is_allowed_and_one_more_container_counts()
    {
        Network("one", "10.9.0.0/29");
        Attach("visitor", "");
        var empty = Cluster.View;
        Service("web", 3, ["one"]);

        AddressRoom.Ensure(empty, Cluster.View);

        Assert.Equal(4, Running.Count());
        Assert.Equal(5, AddressRoom.Planned(Cluster.View).Single(use => use.Network.Id == "one").Demand);
    }

    [Fact]
    public void Shortage_is_refused_with_a_larger_subnet_unless_it_gets_no_worse()
    {
        Network("one", "10.9.0.0/29");
        var empty = Cluster.View;
        Service("web", 6, ["one"]);
        var crowded = Cluster.View;
        Update("web", spec => spec with { Replicas = 5 });

        var refusal = Assert.Throws<ControlException>(() => AddressRoom.Ensure(empty, crowded));

        Assert.Matches(@"has 5 addresses, and would need 7\..* --subnet 10\.[0-9.]+/24$", refusal.Reason);
        AddressRoom.Ensure(crowded, crowded);
        AddressRoom.Ensure(crowded, Cluster.View);
    }
}
