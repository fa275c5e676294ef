using Swarm.Manager.Membership.Certificates;
using Swarm.Rpc;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Clients;

namespace Swarm.Daemon.Membership;

/// <summary>Selects the authority that renews this node's certificate.</summary>
internal static class NodeRenewal
{
    /// <summary>
    /// Returns a renewal function. A manager uses its own authority first: managers that were down until their
    /// certificates expired cannot reach each other, and without a leader, each renews from its replica. Otherwise, any
    /// manager renews the certificate.
    /// </summary>
    internal static Func<RenewCertificateRequest, CancellationToken, Task<IssuedCertificate>> Create(
        Func<NodeCertificateAuthority?> own,
        RoleSwitch role,
        RpcChannels channels,
        PeerAddressBook managers,
        ClusterMember.Parts parts
    )
    {
        var others = new NodeCaClient(channels, managers, parts.Random, parts.Time);
        return async (request, cancellation) =>
        {
            if (own() is { } authority)
            {
                try
                {
                    return await authority.RenewCertificateAsync(parts.Credentials.Identity, mustBeDown: false, request, cancellation);
                }
                catch (RpcFault fault) when (fault.Status is RpcStatus.Unavailable or RpcStatus.NotLeader)
                {
                    if (parts.Credentials.Current.NotAfter <= parts.Time.GetUtcNow())
                    {
                        return await authority.RenewFromReplicaAsync(parts.Credentials.Identity, request, cancellation);
                    }
                }
            }

            var issued = await others.RenewCertificateAsync(request, cancellation);
            if (managers.Refuses(issued.Survivors))
            {
                throw new RpcFault(
                    RpcStatus.Unavailable,
                    "the manager that answered belongs to a cluster that was recovered on a removed node"
                );
            }

            await role.YieldToRecoveryAsync(issued.Recoveries, issued.Managers, cancellation);
            if (managers.HasMissed(issued.Recoveries))
            {
                // Otherwise the first session would displace the log that this certificate lets a promoted node begin.
                managers.TryFollow(issued.Recoveries ?? 0, issued.Managers);
            }

            return issued;
        };
    }
}
