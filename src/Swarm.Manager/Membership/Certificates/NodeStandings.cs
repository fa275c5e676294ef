using Swarm.Model;
using Swarm.Rpc.Hosting;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>
/// Decides from this manager's replica whether a calling node was removed or demoted. The replica may lag, so a
/// certificate that is newer than the node's record takes precedence.
/// </summary>
public static class NodeStandings
{
    /// <summary>
    /// Returns whether a node should renew its certificate although the role is right: see
    /// <see cref="Node.PromotedAt"/>.
    /// </summary>
    public static bool IsOutdated(NodeCertificate certificate, Node record) =>
        record.Role == NodeRole.Manager && certificate.Identity.Role == NodeRole.Manager && certificate.StoreIndex < record.PromotedAt;

    /// <summary>Returns the standing of a caller, for <see cref="RpcServerOptions.Standing"/>.</summary>
    /// <param name="issuedAt">The store index at which the certificate was issued.</param>
    public static NodeStanding Of(StoreView view, NodeIdentity identity, long issuedAt)
    {
        if (RemovedNodes.Contains(view, identity.NodeId))
        {
            return NodeStanding.Removed;
        }

        // The demotion wrote the record. Manager certificates issued before it are void, and one issued after it proves
        // a later promotion.
        return
            identity.Role == NodeRole.Manager
            && view.Nodes.Find(identity.NodeId) is { Role: NodeRole.Worker } node
            && issuedAt <= node.Meta.Version
            ? NodeStanding.Demoted
            : NodeStanding.Good;
    }
}
