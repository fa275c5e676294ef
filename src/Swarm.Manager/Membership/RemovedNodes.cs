using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Membership;

/// <summary>
/// Tracks nodes that were removed from the cluster, whose calls are rejected. A node that is merely unknown may be new
/// to this manager's replica.
/// </summary>
internal static class RemovedNodes
{
    /// <summary>
    /// Minimum time for which a certificate counts as valid, since it may have been issued with a longer lifetime than today's.
    /// </summary>
    private static readonly TimeSpan MinRetention = new ClusterSpec().NodeCertExpiry;

    /// <summary>
    /// Returns whether a node was removed, for <see cref="Swarm.Rpc.Hosting.RpcServerOptions.Standing"/>.
    /// </summary>
    public static bool Contains(StoreView view, string nodeId)
    {
        if (view.Cluster is not { RemovedNodes.IsDefaultOrEmpty: false } cluster)
        {
            return false;
        }

        foreach (var removed in cluster.RemovedNodes)
        {
            if (removed.NodeId == nodeId)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Adds a node. Age drops none, because a former manager has the root's key and renews its own certificate.</summary>
    /// <remarks>Beyond the limit, those whose certificates expire first are dropped; they still cannot renew.</remarks>
    internal static Cluster Add(Cluster cluster, string nodeId, DateTimeOffset now)
    {
        var retention = cluster.Spec.NodeCertExpiry > MinRetention ? cluster.Spec.NodeCertExpiry : MinRetention;
        var kept = cluster.RemovedNodes.Where(removed => removed.NodeId != nodeId);
        return cluster with
        {
            RemovedNodes =
            [
                .. kept.Append(new RemovedNode { NodeId = nodeId, Until = now + retention })
                    .OrderByDescending(removed => removed.Until)
                    .Take(Thresholds.Current.RemovedNodes),
            ],
        };
    }
}
