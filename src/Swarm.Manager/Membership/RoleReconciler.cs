using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Store;
using Swarm.Store.Consensus;

namespace Swarm.Manager.Membership;

/// <summary>
/// Brings the roles of nodes in line with their specs without losing the quorum. Runs on the leader. Promotion: the
/// role in the record changes, the node learns of it through its session, renews its certificate and asks to join.
/// Demotion: the node leaves the Raft group before its role changes. Members without a record are removed.
/// </summary>
public sealed class RoleReconciler(
    IObjectStore store,
    IConsensus consensus,
    MembershipQueue changes,
    TimeProvider time,
    ILogger<RoleReconciler> log
)
{
    /// <summary>
    /// Delay before postponed changes are checked again, since changes of reachability raise no event.
    /// </summary>
    internal static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    /// <summary>Time limit for one membership change, so that a blocked one does not hold up the others.</summary>
    internal static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(10);

    // Managers whose removal was postponed, so that this is logged only once. Accessed only during a pass.
    private readonly HashSet<string> _postponed = new(StringComparer.Ordinal);

    /// <summary>Runs while this node is the leader, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        while (true)
        {
            var settled = await TryPassAsync(cancellation);
            using var retry = new CancellationTokenSource(settled ? Timeout.InfiniteTimeSpan : Retry, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, retry.Token);
            try
            {
                await UntilNodesChangeAsync(feed, linked.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // Time for the next pass.
            }
        }
    }

    private static Task UntilNodesChangeAsync(StoreFeed feed, CancellationToken cancellation)
    {
        var changed = false;

        // The last pass may have acted on a role that changed and changed back within a gap.
        return feed.FollowUntilAsync(() => changed, commit => changed |= commit.Changes.Any(IsRelevant), _ => changed = true, cancellation);

        static bool IsRelevant(StoreChange change) =>
            change.Table == TableKind.Node && (change.Kind != ChangeKind.Update || RolesOf(change.Old) != RolesOf(change.New));
    }

    private static (NodeRole?, NodeRole?) RolesOf(IStoreObject? record) => ((record as Node)?.Spec.Role, (record as Node)?.Role);

    private async Task<bool> TryPassAsync(CancellationToken cancellation)
    {
        try
        {
            return await changes.EnqueueAsync(PassAsync, cancellation);
        }
        catch (Exception reason)
            when (reason is RpcFault or NotLeadingException
                || (reason is OperationCanceledException && !cancellation.IsCancellationRequested)
            )
        {
            log.Postponed(reason.Message);
            return false;
        }
    }

    /// <summary>Runs one pass. Returns whether nothing is left to do.</summary>
    private async Task<bool> PassAsync(CancellationToken cancellation)
    {
        var view = store.View;
        if (store.Leadership is not { IsLeader: true, LeaderId: { } self } || view.Cluster is null)
        {
            return false;
        }

        var settled = true;
        foreach (var node in view.Nodes)
        {
            settled &= (node.Spec.Role, node.Role) switch
            {
                (NodeRole.Manager, NodeRole.Worker) => await PromoteAsync(node, cancellation),
                (NodeRole.Worker, NodeRole.Manager) => await DemoteAsync(node, self, cancellation),
                (NodeRole.Manager, NodeRole.Manager) when node.Manager is not null && !IsMember(node.Id) => await CompleteDemotionAsync(
                    node,
                    self,
                    cancellation
                ),
                _ => true,
            };
        }

        foreach (var member in consensus.Members.Where(member => view.Nodes.Find(member.NodeId) is null))
        {
            settled &= await RemoveAsync(member.NodeId, self, cancellation);
        }

        return settled;
    }

    private async Task<bool> PromoteAsync(Node node, CancellationToken cancellation)
    {
        var commit = await store.CommitAsync(RoleChange.To(NodeRole.Manager, node, store.View), cancellation);
        if (commit.IsCommitted)
        {
            log.Promoted(node.Id);
        }

        return commit.IsCommitted;
    }

    private async Task<bool> DemoteAsync(Node node, string self, CancellationToken cancellation)
    {
        // A worker deletes its log, so no addition of it may still be in flight.
        await StoreFaults.ReadAsync(store, cancellation);
        if (!await RemoveAsync(node.Id, self, cancellation))
        {
            return false;
        }

        var commit = await store.CommitAsync(RoleChange.To(NodeRole.Worker, node, store.View), cancellation);
        if (commit.IsCommitted)
        {
            log.Demoted(node.Id);
        }

        return commit.IsCommitted;
    }

    /// <summary>
    /// Completes the demotion of a node that was promoted again after it had left the Raft group. The next pass
    /// promotes it.
    /// </summary>
    private async Task<bool> CompleteDemotionAsync(Node node, string self, CancellationToken cancellation)
    {
        await DemoteAsync(node, self, cancellation);
        return false;
    }

    private bool IsMember(string nodeId) => consensus.Members.Any(member => member.NodeId == nodeId);

    /// <summary>Removes a member. Returns whether the node is no longer a member.</summary>
    private async Task<bool> RemoveAsync(string nodeId, string self, CancellationToken cancellation)
    {
        if (!IsMember(nodeId))
        {
            return true;
        }

        // Asking a manager that is known to be dead would hold up the other changes in each pass.
        var looksSafe = Quorum.SurvivesWithout(consensus.Members, nodeId, self);
        if (!looksSafe || !await Quorum.SurvivesWithoutAsync(consensus, nodeId, self, cancellation))
        {
            if (_postponed.Add(nodeId))
            {
                log.Unsafe(nodeId);
            }

            return false;
        }

        _postponed.Remove(nodeId);
        using var timeout = new CancellationTokenSource(ChangeTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        if (nodeId == self)
        {
            // The next leader continues from here.
            log.Transferring();
            await consensus.TransferLeadershipAsync(linked.Token);
            return false;
        }

        return await consensus.RemoveMemberAsync(nodeId, linked.Token);
    }
}
