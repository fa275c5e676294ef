using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Implements user requests that change nodes.</summary>
public sealed class NodeControl(IObjectStore store)
{
    /// <param name="version">The node version on which the user based the request.</param>
    /// <exception cref="ControlException">
    /// The request was rejected: the version is out of date, or the managers would lose their quorum.
    /// </exception>
    public async Task UpdateAsync(string idOrName, long version, NodeSpec spec, CancellationToken cancellation)
    {
        var members = spec.Role == NodeRole.Worker ? await store.MembersAsync(cancellation) : [];
        await store.CommitAsync(
            view =>
            {
                var node = view.Node(idOrName);
                var transaction = new StoreTransaction();
                if (node.Spec.Role == NodeRole.Manager && spec.Role == NodeRole.Worker)
                {
                    // Also write a remaining manager, unchanged: if two concurrent demotions each rely on the other's
                    // manager, one of them conflicts and is checked again.
                    transaction.Update(EnsureDemotable(view, node, members));
                }

                Commits.EnsureVersion(node.Meta.Version, version);
                var updated = WithSpec(view, node, spec);
                return (transaction.Update(updated), updated);
            },
            nameTaken: null,
            cancellation
        );
    }

    /// <summary>Changes nothing else, and so needs no version, which each change of the node's status would outdate.</summary>
    public Task SetAvailabilityAsync(string id, NodeAvailability availability, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var node = view.Node(id);
                var updated = WithSpec(view, node, node.Spec with { Availability = availability });
                return (new StoreTransaction().Update(updated), updated);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>
    /// Removes a node and revokes its certificate in one commit, so that the certificate does not stay valid if the
    /// leader dies in between.
    /// </summary>
    /// <param name="force">Removes the node even if it is not down, or has the last copy of needed data.</param>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public Task RemoveAsync(string idOrName, bool force, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var node = view.Node(idOrName);
                if (node.Manager is not null)
                {
                    throw ControlException.FailedPrecondition(
                        $"node {node.Id} is a cluster manager and is a member of the raft cluster. It "
                            + "must be demoted to worker before removal"
                    );
                }

                if (!force && node.Status.State is NodeState.Ready or NodeState.Suspect)
                {
                    throw ControlException.FailedPrecondition($"node {node.Id} is not down and can't be removed");
                }

                if (
                    !force
                    && Departures.Describe(new DataInventory(view).LastCopiesOn(node.Id).Where(item => item.IsNeeded)) is [_, ..] last
                )
                {
                    throw ControlException.FailedPrecondition(
                        $"node {node.Description.Hostname} has the last copy of {last}: start the node and move the data, or use --force"
                    );
                }

                var transaction = new StoreTransaction().Delete(node);
                if (view.Cluster is { } cluster)
                {
                    transaction.Update(RemovedNodes.Add(cluster, node.Id, view.Now));
                }

                return (transaction, node);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Returns a manager that keeps its role.</summary>
    private Node EnsureDemotable(StoreView view, Node node, IReadOnlyList<ConsensusMember> members)
    {
        var remaining = view.Nodes.Where(other => other.Id != node.Id && other.Spec.Role == NodeRole.Manager)
            .OrderBy(other => other.Manager is null)
            .FirstOrDefault()
            ?? throw ControlException.FailedPrecondition("attempting to demote the last manager of the swarm");

        if (node.Manager is null)
        {
            // The node was promoted but never joined the Raft group. Docker rejects this demotion, so that a promotion
            // of an unreachable node could never be reverted.
            return remaining;
        }

        // Without a response from the leader, reachability is unknown. The role reconciler waits for a safe moment
        // anyway. A manager that was just demoted is still listed, but the leader has stopped calling it.
        var staying = members.Where(member => view.Nodes.Find(member.NodeId)?.Spec.Role == NodeRole.Manager).ToList();
        if (
            staying.Any(member => member.Reachable is not null)
            && !Quorum.SurvivesWithout(staying, node.Id, store.Leadership.LeaderId ?? "")
        )
        {
            throw ControlException.FailedPrecondition("can't remove member from the raft: this would result in a loss of quorum");
        }

        return remaining;
    }

    private static Node WithSpec(StoreView view, Node node, NodeSpec spec)
    {
        var drainedAt = node.Spec.Availability == NodeAvailability.Drain ? node.DrainedAt : view.Now;
        return node with { Spec = spec, DrainedAt = spec.Availability == NodeAvailability.Drain ? drainedAt : null };
    }
}
