using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;

namespace Swarm.Manager.Dispatch;

/// <summary>Opens no session for a node that must not follow this leader, so that its attempts do not make it ready.</summary>
internal sealed class RecoveryGuard(ConditionBoard conditions)
{
    /// <exception cref="RpcFault">Unavailable, so that the node tries its other managers.</exception>
    internal void Check(Cluster cluster, string nodeId, SessionRequest request)
    {
        if (request.Recoveries > cluster.Recoveries)
        {
            throw Refusal(
                "it has followed a later recovery",
                "connect the managers to the recovered one; to keep their state instead, run swarm recover --force on the leader"
            );
        }

        if (cluster.Survivors.Any(survivor => survivor.IsRemovedFor(request.Recoveries, request.RemovedNodes)))
        {
            throw Refusal(
                "the cluster was recovered on a node that had been removed",
                "to move the node to this cluster, run swarm leave --force on it and join again"
            );
        }

        conditions.Clear("recovery", nodeId);

        RpcFault Refusal(string cause, string remedy)
        {
            var message = $"node {TerminalText.Printable(request.Description.Hostname)} does not accept this leader, because {cause}";
            conditions.RaiseIncident(Condition.Failure("recovery", nodeId, message, remedy));
            return new RpcFault(RpcStatus.Unavailable, message);
        }
    }
}
