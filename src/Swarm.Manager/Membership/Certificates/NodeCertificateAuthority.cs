using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Dispatch;
using Swarm.Security.Certificates;
using Swarm.Security.Tokens;
using Swarm.Store;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>
/// Issues node certificates with the cluster's root CA (during a rotation, with the new one) or through its external
/// CA. Every manager can do this: decisions are based on linearizable reads, and a node's record is committed before
/// its certificate is returned.
/// </summary>
/// <param name="external">Client for external CAs; <c>null</c> if they are not available.</param>
public sealed class NodeCertificateAuthority(
    IObjectStore store,
    TimeProvider time,
    ILogger<NodeCertificateAuthority> log,
    CfsslClient? external = null
) : INodeCa
{
    /// <summary>Docker's lower bound for the lifetime of a certificate.</summary>
    public static readonly TimeSpan DefaultMinLifetime = TimeSpan.FromHours(1);

    /// <summary>SwarmKit's response to a well-formed token of another cluster.</summary>
    internal const string WrongToken = "A valid join token is necessary to join this cluster";

    /// <summary>Maximum commit attempts per join. Attempts fail if other commits change the same records.</summary>
    private const int MaxAttempts = 5;

    /// <summary>Minimum lifetime of certificates, even if the cluster's record says less.</summary>
    public TimeSpan MinLifetime { get; init; } = DefaultMinLifetime;

    public Task<RootCertificateResponse> GetRootCertificateAsync(CancellationToken cancellation) =>
        Task.FromResult(new RootCertificateResponse { Certificate = ClusterOf(store.View).RootCa.Certificate });

    public async Task<IssuedCertificate> IssueCertificateAsync(IssueCertificateRequest request, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var view = await StoreFaults.ReadAsync(store, cancellation);
            var cluster = ClusterOf(view);
            var role = RoleOf(cluster.RootCa, request.JoinToken);
            var nodeId = NodeIdOf(request.Request);
            if (RemovedNodes.Contains(view, nodeId))
            {
                throw new RpcFault(RpcStatus.PermissionDenied, $"node {nodeId} was removed from this cluster");
            }

            var issued = await IssueAsync(view, cluster, request.Request, nodeId, role, cancellation);

            if (view.Nodes.Find(issued.NodeId) is { } known)
            {
                // The node repeats its request because the first response was lost.
                return known.Role == role
                    ? issued with
                    {
                        Managers = ManagersOf(view),
                    }
                    : throw new RpcFault(RpcStatus.InvalidArgument, $"node {known.Id} has already joined with another role");
            }

            var node = new Node
            {
                Id = issued.NodeId,
                Role = role,
                Spec = new NodeSpec { Role = role, Availability = request.Availability },
            };
            var commit = await store.CommitAsync(new StoreTransaction().Create(node), cancellation);
            if (commit.IsCommitted)
            {
                log.Joined(node.Id, role);
                return issued with { Managers = ManagersOf(view) };
            }

            if (commit.Status is not (CommitStatus.Exists or CommitStatus.Unknown) || attempt == MaxAttempts)
            {
                throw StoreFaults.Of(commit, $"node {node.Id} could not join");
            }
        }
    }

    public async Task<IssuedCertificate> RenewCertificateAsync(
        NodeIdentity caller,
        bool mustBeDown,
        RenewCertificateRequest request,
        CancellationToken cancellation
    )
    {
        var view = await StoreFaults.ReadAsync(store, cancellation);
        var node = view.Nodes.Find(caller.NodeId)
            ?? throw new RpcFault(RpcStatus.PermissionDenied, $"node {caller.NodeId} is not part of this cluster");
        if (mustBeDown && node.Status.State != NodeState.Down)
        {
            throw new RpcFault(RpcStatus.PermissionDenied, $"the certificate has expired, but node {caller.NodeId} is not down");
        }

        // Use the role in the record, not the desired one in the spec: a manager that is being demoted keeps its role
        // until it has left the Raft group (RoleReconciler).
        return await IssueAsync(view, ClusterOf(view), request.Request, node.Id, node.Role, cancellation) with
        {
            Managers = ManagersOf(view),
        };
    }

    /// <summary>
    /// Renews this manager's own certificate from its replica, without a leader. If all managers were off until their
    /// certificates expired, they cannot reach each other to elect one. This does not weaken security: every replica
    /// holds the root's key anyway.
    /// </summary>
    /// <inheritdoc cref="RenewCertificateAsync"/>
    public async Task<IssuedCertificate> RenewFromReplicaAsync(
        NodeIdentity self,
        RenewCertificateRequest request,
        CancellationToken cancellation
    )
    {
        var view = store.View;
        if (view.Nodes.Find(self.NodeId) is not { Role: NodeRole.Manager })
        {
            throw new RpcFault(RpcStatus.PermissionDenied, $"node {self.NodeId} is not a manager of this cluster");
        }

        var issued = await IssueAsync(view, ClusterOf(view), request.Request, self.NodeId, NodeRole.Manager, cancellation);
        return issued with { Managers = ManagersOf(view) };
    }

    private async Task<IssuedCertificate> IssueAsync(
        StoreView view,
        Cluster cluster,
        string request,
        string nodeId,
        NodeRole role,
        CancellationToken cancellation
    )
    {
        var identity = new NodeIdentity(nodeId, role, cluster.Id);
        var lifetime = cluster.Spec.NodeCertExpiry < MinLifetime ? MinLifetime : cluster.Spec.NodeCertExpiry;
        var (present, rotation) = (cluster.RootCa, cluster.RootCa.Rotation);
        try
        {
            using var root = RootCertificate.Parse(ClusterRoots.Issuing(present), rotation is null ? present.Key : rotation.Key);
            var (start, end, now) = (root.Certificate.NotBefore, root.Certificate.NotAfter, time.GetUtcNow());
            if (end <= now || start >= now + lifetime)
            {
                throw new ExternalCaException(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"the cluster's root CA is valid from {start.ToUniversalTime():u} to "
                            + $"{end.ToUniversalTime():u}, but this manager's clock says {now:u}"
                    )
                );
            }

            // Prefer the external CA: if one is configured, it is meant to decide.
            var authorities = ClusterRoots.ExternalFor(cluster.Spec, present, root.Digest).ToList();
            var certificate =
                authorities.Count > 0 && external is not null
                    ? await external.SignNodeAsync(
                        authorities,
                        root,
                        ClusterRoots.Trusted(present),
                        request,
                        identity,
                        view.Index,
                        cancellation
                    )
                : root.CanIssue ? root.IssueNodeCertificate(request, identity, lifetime, time, view.Index)
                : throw new ExternalCaException("the root CA's key is not stored in the cluster and no external CA is configured for it");
            return new IssuedCertificate
            {
                NodeId = nodeId,
                Role = role,
                Certificate = certificate + rotation?.CrossSigned,
                TrustRoots = ClusterRoots.Trusted(present),
                Recoveries = cluster.Recoveries,
                Survivors = cluster.Survivors,
            };
        }
        catch (CryptographicException refused)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, refused.Message);
        }
        catch (ExternalCaException failure)
        {
            log.NotSigned(nodeId, failure.Message);
            throw new RpcFault(RpcStatus.Unavailable, $"could not issue a certificate for node {nodeId}: {failure.Message}");
        }
    }

    private static string NodeIdOf(string request)
    {
        try
        {
            return RootCertificate.NodeIdOf(request);
        }
        catch (CryptographicException refused)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, refused.Message);
        }
    }

    private static NodeRole RoleOf(RootCa root, string token)
    {
        // Compare both tokens so that the response time does not reveal which one was closer.
        var manager = JoinToken.Matches(root.ManagerJoinToken, token);
        var worker = JoinToken.Matches(root.WorkerJoinToken, token);
        return manager ? NodeRole.Manager
            : worker ? NodeRole.Worker
            : throw new RpcFault(RpcStatus.InvalidArgument, WrongToken);
    }

    private static Cluster ClusterOf(StoreView view) =>
        view.Cluster ?? throw new RpcFault(RpcStatus.Unavailable, "this manager has not caught up with its cluster yet");

    private static ImmutableArray<ManagerAddress> ManagersOf(StoreView view) =>
        [
            .. view
                .Nodes.Where(node => node.Manager is not null)
                .Select(node => new ManagerAddress { NodeId = node.Id, Address = node.Manager!.Address }),
        ];
}
