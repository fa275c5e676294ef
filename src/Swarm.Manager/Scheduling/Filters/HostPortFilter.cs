using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes on which the task's host-mode ports are free.</summary>
internal sealed class HostPortFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.HostPort;

    public bool AppliesTo(TaskNeeds needs) => !needs.Task.Status.HostPorts.IsDefaultOrEmpty;

    public bool Accepts(TaskNeeds needs, NodeInfo node) => !needs.Task.Status.HostPorts.Any(node.HoldsPort);

    public string Explain(int nodes) =>
        nodes == 1 ? "host-mode port already in use on 1 node" : $"host-mode port already in use on {nodes} nodes";
}
