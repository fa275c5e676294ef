using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Membership;

/// <summary>The write that gives a node its role, which constraints read. The reconciler makes it, and a dry run on its copy.</summary>
public static class RoleChange
{
    public static StoreTransaction To(NodeRole role, Node node, StoreView view) =>
        new StoreTransaction().Update(
            role == NodeRole.Manager ? node with { Role = role, PromotedAt = view.Index } : node with { Role = role, Manager = null }
        );
}
