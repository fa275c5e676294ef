using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Checkups;
using Swarm.Manager.Sites;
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
    public void Floating_address_with_two_holders_is_reported_unless_that_is_a_handover()
    {
        var (well, split) = (Status(FloatingRole.Holder, FloatingRole.Standby), Status(FloatingRole.Holder, FloatingRole.Holder));
        Assert.Empty(FloatingConditions.Lasting([well], [split]));
        Assert.False(Assert.Single(FloatingConditions.Lasting([split], [split])).IsWarning);
        Assert.Empty(FloatingConditions.Lasting([split], [well]));

        static FloatingStatus Status(params FloatingRole[] roles) =>
            new("192.0.2.100", [.. roles.Select(role => (new Node(), new FloatingState { Role = role }))]);
    }
}
