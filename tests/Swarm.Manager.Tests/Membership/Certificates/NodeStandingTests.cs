using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Rpc.Hosting;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Tests.Membership.Certificates;

/// <summary>The standing of nodes as judged by replicas that are up to date or behind.</summary>
public sealed class NodeStandingTests : IDisposable
{
    private readonly CaFixture _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Manager_certificate_is_void_after_a_demotion_and_the_next_one_is_for_a_worker()
    {
        var node = await _cluster.JoinAsync("m2", NodeRole.Manager);
        Assert.Equal(NodeStanding.Good, Of(node, _cluster.Store.View));
        await SetRoleAsync(node, NodeRole.Worker);
        Assert.Equal(NodeStanding.Demoted, Of(node, _cluster.Store.View));
        await _cluster.RenewAsync(node);
        Assert.Equal((NodeRole.Worker, NodeStanding.Good), (node.Identity.Role, Of(node, _cluster.Store.View)));
    }

    /// <summary>
    /// Otherwise, a manager that missed the promotion would reject the leader from which it must catch up.
    /// </summary>
    [Fact]
    public async Task Replica_that_still_has_the_demotion_accepts_a_certificate_issued_after_the_next_promotion()
    {
        var node = await _cluster.JoinAsync("m2", NodeRole.Manager);
        await SetRoleAsync(node, NodeRole.Worker);
        var behind = _cluster.Store.View;
        await SetRoleAsync(node, NodeRole.Manager);
        await _cluster.RenewAsync(node);
        Assert.Equal(NodeStanding.Good, Of(node, behind));
        Assert.Equal(NodeStanding.Good, Of(node, _cluster.Store.View));
    }

    /// <summary>
    /// The manager was demoted and promoted while it was offline, so it has the earlier certificate, which a lagging
    /// replica would reject.
    /// </summary>
    [Fact]
    public async Task Manager_that_missed_its_demotion_and_promotion_renews_its_certificate()
    {
        var node = await _cluster.JoinAsync("m2", NodeRole.Manager);
        Assert.False(NodeStandings.IsOutdated(node.Current, Record(node)));
        await SetRoleAsync(node, NodeRole.Worker);
        var behind = _cluster.Store.View;
        var promoted = Record(node) with { Role = NodeRole.Manager, PromotedAt = _cluster.Store.View.Index };
        Assert.True((await _cluster.Store.CommitAsync(new StoreTransaction().Update(promoted), default)).IsCommitted);
        Assert.Equal(NodeStanding.Demoted, Of(node, behind));
        Assert.True(NodeStandings.IsOutdated(node.Current, Record(node)));
        await _cluster.RenewAsync(node);
        Assert.False(NodeStandings.IsOutdated(node.Current, Record(node)));
        Assert.Equal(NodeStanding.Good, Of(node, behind));
    }

    [Fact]
    public async Task Empty_replica_accepts_every_certificate()
    {
        var node = await _cluster.JoinAsync("m2", NodeRole.Manager);
        Assert.Equal(NodeStanding.Good, Of(node, StoreView.Empty));
    }

    [Fact]
    public async Task Removed_node_is_rejected_regardless_of_its_role()
    {
        var node = await _cluster.JoinAsync("w1");
        var cluster = _cluster.Cluster with { RemovedNodes = [new RemovedNode { NodeId = node.Identity.NodeId }] };
        await _cluster.Store.CommitAsync(new StoreTransaction().Update(cluster), default);
        Assert.Equal(NodeStanding.Removed, Of(node, _cluster.Store.View));
    }

    private static NodeStanding Of(NodeCredentials node, StoreView view) => NodeStandings.Of(view, node.Identity, node.Current.StoreIndex);

    private async Task SetRoleAsync(NodeCredentials node, NodeRole role)
    {
        Assert.True(
            (await _cluster.Store.CommitAsync(new StoreTransaction().Update(Record(node) with { Role = role }), default)).IsCommitted
        );
    }

    private Node Record(NodeCredentials node) => _cluster.Store.View.Nodes.Find(node.Identity.NodeId)!;
}
