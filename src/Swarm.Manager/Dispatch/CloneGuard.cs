using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Keeps a node's identity with the machine that has its session. Another daemon at another address must wait until that session ends
/// or times out. If the session stays active, the second daemon is a clone.
/// </summary>
internal sealed class CloneGuard(ConditionBoard conditions, TimeProvider time)
{
    /// <exception cref="RpcFault">Unavailable while it is unclear, and FailedPrecondition for a clone.</exception>
    internal void Check(Node node, NodeSession? holder, SessionRequest request, TimeSpan period)
    {
        if (request.IsClone)
        {
            throw Refusal(node, request);
        }

        if (
            holder is not { Registered: true, StreamBroken: false, Ended.IsCancellationRequested: false }
            || request.Instance == holder.Instance
            || request.Address == node.Status.RpcAddress
            || time.GetElapsedTime(holder.LastSeen) >= period * LivenessLoop.SuspectPeriods
        )
        {
            return;
        }

        // A heartbeat that was still on its way proves nothing.
        if (time.GetElapsedTime(holder.ContestedSince(time.GetTimestamp()), holder.LastSeen) > period)
        {
            throw Refusal(node, request);
        }

        throw new RpcFault(RpcStatus.Unavailable, $"node {node.Description.Hostname} still has a session from {node.Status.RpcAddress}");
    }

    private RpcFault Refusal(Node node, SessionRequest request)
    {
        var condition = Condition.Failure(
            "clone",
            node.Id,
            $"the machine {request.Description.Hostname} at {request.Address} is refused, "
                + $"because it has the identity of node {node.Description.Hostname} at {node.Status.RpcAddress}",
            "on the copy, run swarm leave --force and join again; if it replaces the original, stop that and restart the copy"
        );
        conditions.RaiseIncident(condition);
        return new RpcFault(RpcStatus.FailedPrecondition, $"{condition.Message}: {condition.Remedy}");
    }
}
