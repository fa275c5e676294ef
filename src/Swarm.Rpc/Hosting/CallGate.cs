using Swarm.Model;
using Swarm.Security;

namespace Swarm.Rpc.Hosting;

/// <summary>
/// Authorizes every call separately, so that an open connection does not outlive a certificate or a node's membership.
/// </summary>
/// <param name="standing">Returns the standing of a node whose certificate was issued at the given store index.</param>
internal sealed class CallGate(TimeProvider time, Func<NodeIdentity, long, NodeStanding> standing)
{
    private static readonly NodeIdentity Anonymous = new("", NodeRole.Worker, "");

    internal bool HasExpired(Caller caller) => caller.NotAfter <= time.GetUtcNow();

    /// <summary>Returns whether the caller is a node that has not been removed.</summary>
    internal bool IsMember(Caller caller) =>
        caller.Identity is { } identity && standing(identity, caller.StoreIndex) != NodeStanding.Removed;

    /// <exception cref="RpcFault">The caller is not authorized.</exception>
    internal NodeIdentity Authorize(Caller caller, CallPolicy policy, string method)
    {
        if (policy == CallPolicy.Anyone)
        {
            return caller.Identity ?? Anonymous;
        }

        if (policy == CallPolicy.Joining)
        {
            return caller.Identity is null
                ? Anonymous
                : throw new RpcFault(RpcStatus.PermissionDenied, $"{method}: node {caller.Identity.NodeId} already has a certificate");
        }

        if (caller.Identity is not { } identity)
        {
            throw new RpcFault(RpcStatus.Unauthenticated, $"{method}: a node certificate of this cluster is required");
        }

        // A node that returns after its certificate has expired must learn of its removal too.
        var nodeStanding = standing(identity, caller.StoreIndex);
        if (nodeStanding == NodeStanding.Removed)
        {
            throw new RpcFault(RpcStatus.PermissionDenied, $"{method}: node {identity.NodeId} was removed from this cluster")
            {
                IsCallerRemoved = true,
            };
        }

        if (policy != CallPolicy.Renewing && HasExpired(caller))
        {
            throw new RpcFault(RpcStatus.Unauthenticated, $"{method}: the certificate of node {identity.NodeId} has expired");
        }

        return
            policy is CallPolicy.Node or CallPolicy.Renewing || (identity.Role == NodeRole.Manager && nodeStanding != NodeStanding.Demoted)
            ? identity
            : throw new RpcFault(RpcStatus.PermissionDenied, $"{method}: node {identity.NodeId} is not a manager");
    }
}
