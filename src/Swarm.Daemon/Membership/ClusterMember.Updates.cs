using Swarm.Agent;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;

namespace Swarm.Daemon.Membership;

/// <summary>Applies updates from the managers about the cluster and this node.</summary>
internal sealed partial class ClusterMember
{
    /// <summary>Whether the managers rejected this node's last session because the cluster does not contain the node.</summary>
    private volatile bool _isRemoved;

    private void Apply(ClusterUpdate update)
    {
        if (update.Removed && !_isRemoved)
        {
            LogRemoved();
            _proxy?.Withdraw();
        }

        _isRemoved = update.Removed;

        if (update.Node is { } node)
        {
            _renewal.RequireRole(node.Role);
            if (NodeStandings.IsOutdated(Certificate, node))
            {
                _renewal.RenewSoon();
            }

            if (node is { Role: NodeRole.Manager, Spec.Role: NodeRole.Manager })
            {
                _role.Readmit();
            }

            // A clone of this manager may have joined under its own address before it was refused.
            if (node is { Spec.Role: NodeRole.Manager, Manager: { } recorded } && recorded.Address != _address.Current)
            {
                Manager?.JoinAgain();
            }
        }

        if (update.TrustRoot is { } roots)
        {
            _roots = roots;
            _writes.Write("the trusted roots", Trust);
        }

        if (update.IssuingRoot is { } digest)
        {
            _renewal.RequireRoot(digest);
        }
    }

    private void Trust()
    {
        if (!_parts.Credentials.TryTrust(_roots))
        {
            LogNotTrusted();
        }
    }
}
