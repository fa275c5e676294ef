using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;

namespace Swarm.Manager.Tests;

public sealed class LeaderConditionTests
{
    [Fact]
    public void Demotion_is_reported_while_it_waits()
    {
        var cluster = new LoopDriver(new FakeTimeProvider());
        var board = new ConditionBoard(cluster.Time);
        cluster.Write(change =>
            change.Create(
                new Node
                {
                    Id = "m2",
                    Role = NodeRole.Manager,
                    Spec = new() { Role = NodeRole.Worker },
                }
            )
        );
        ClusterConditions.Report(cluster.View, board);
        cluster.Time.Advance(ConditionBoard.Delay);
        Assert.StartsWith("the demotion of node", Assert.Single(board.Current).Message, StringComparison.Ordinal);

        cluster.Write(change => change.Update(cluster.View.Nodes.Single() with { Role = NodeRole.Worker }));
        ClusterConditions.Report(cluster.View, board);
        Assert.Empty(board.Current);
    }

    [Fact]
    public void Failed_order_of_a_site_certificate_is_reported_until_an_attempt_succeeds()
    {
        var cluster = new LoopDriver(new FakeTimeProvider());
        var board = new ConditionBoard(cluster.Time);
        var proxy = new ClusterProxy { Orders = [new() { Host = "shop.test", Error = "refused" }, new() { Host = "new.test" }] };
        cluster.Write(change => change.Create(new Cluster { Id = "c", Proxy = proxy }));

        var condition = Assert.Single(Reported(cluster, board));
        Assert.Equal(("site certificate", "shop.test", "failure"), (condition.Topic, condition.Subject, condition.Level));
        Assert.Equal("cannot get a certificate for shop.test: refused", condition.Message);

        cluster.Write(change => change.Update(cluster.View.Cluster! with { Proxy = proxy with { Orders = [proxy.Orders[1]] } }));
        Assert.Empty(Reported(cluster, board));
    }

    [Theory]
    [InlineData(1500, NodeState.Ready)]
    [InlineData(1400, NodeState.Down)]
    public void Different_mtus_are_reported_until_they_are_equal_or_the_node_is_down(int mtu, NodeState state)
    {
        var cluster = new LoopDriver(new FakeTimeProvider());
        var board = new ConditionBoard(cluster.Time);
        cluster.Node("a", node => node with { Description = new() { Hostname = "a", Mtu = 1500 } });
        cluster.Node("b", node => node with { Description = new() { Hostname = "b", Mtu = 1400 } });
        cluster.Node("reports no MTU");

        var condition = Assert.Single(Reported(cluster, board));
        Assert.Equal(("mtu", "warning"), (condition.Topic, condition.Level));
        Assert.StartsWith("node b has an MTU of 1400 and a one of 1500", condition.Message, StringComparison.Ordinal);

        cluster.Node("b", node => node with { Description = node.Description with { Mtu = mtu }, Status = new() { State = state } });
        Assert.Empty(Reported(cluster, board));
    }

    [Fact]
    public void Network_is_reported_while_it_overlaps_a_subnet_of_a_node()
    {
        var cluster = new LoopDriver(new FakeTimeProvider());
        var board = new ConditionBoard(cluster.Time);
        var network = new Network
        {
            Id = "n",
            Annotations = new() { Name = "back" },
            Pools = [new() { Subnet = "10.1.2.0/24" }],
        };
        cluster.Write(change => change.Create(network));
        cluster.Node("a", node => node with { Description = new() { Hostname = "a", Subnets = ["10.1.0.0/16"] } });

        var condition = Assert.Single(Reported(cluster, board));
        Assert.Equal(("overlap", "back", "warning"), (condition.Topic, condition.Subject, condition.Level));
        Assert.StartsWith("network back (10.1.2.0/24) overlaps 10.1.0.0/16 of node a", condition.Message, StringComparison.Ordinal);

        cluster.Node("a", node => node with { Description = node.Description with { Subnets = ["10.2.0.0/16"] } });
        Assert.Empty(Reported(cluster, board));
    }

    [Fact]
    public void Floating_address_with_two_holders_is_reported_unless_that_is_a_handover()
    {
        var (well, split) = (Status(FloatingRole.Holder, FloatingRole.Standby), Status(FloatingRole.Holder, FloatingRole.Holder));
        Assert.Empty(FloatingConditions.Lasting([well], [split]));
        Assert.False(Assert.Single(FloatingConditions.Lasting([split], [split])).IsWarning);
        Assert.Empty(FloatingConditions.Lasting([split], [well]));

        static FloatingStatus Status(params FloatingRole[] roles) =>
            new("192.0.2.100", [.. roles.Select(role => (new Node(), new FloatingState { Role = role }))]);
    }

    private static IReadOnlyList<Condition> Reported(LoopDriver cluster, ConditionBoard board)
    {
        ClusterConditions.Report(cluster.View, board);
        cluster.Time.Advance(ConditionBoard.Delay);
        return board.Current;
    }
}
