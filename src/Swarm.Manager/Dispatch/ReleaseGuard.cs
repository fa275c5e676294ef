using Swarm.Model;
using Swarm.Rpc;

namespace Swarm.Manager.Dispatch;

/// <summary>Opens no session for a node that is older than the previous release. Such a node would open private ports.</summary>
internal sealed class ReleaseGuard(ConditionBoard conditions)
{
    private const string Topic = "release",
        Remedy = "install this release on that node, or remove the node";

    /// <summary>
    /// Returns the refusal of a node, or <c>null</c>. With this status, the agents of all releases keep their tasks, show the message
    /// and try again. With most others, they would hide the message, or conclude that they were removed or cloned.
    /// </summary>
    internal RpcFault? RefusalOf(string nodeId, NodeDescription description)
    {
        if (ClusterLevel.RefusalOf(description) is not { } reason)
        {
            conditions.Clear(Topic, nodeId);
            return null;
        }

        conditions.RaiseIncident(Condition.Failure(Topic, nodeId, reason, Remedy));
        return new RpcFault(RpcStatus.InvalidArgument, $"{reason}: {Remedy}");
    }
}
