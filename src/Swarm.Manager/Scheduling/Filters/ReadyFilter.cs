using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes that are ready and active.</summary>
internal sealed class ReadyFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Unavailable;

    public bool AppliesTo(TaskNeeds needs) => true;

    public bool Accepts(TaskNeeds needs, NodeInfo node) =>
        node.Node.Status.State == NodeState.Ready && node.Node.Spec.Availability == NodeAvailability.Active;

    public string Explain(int nodes) => nodes == 1 ? "1 node not available for new tasks" : $"{nodes} nodes not available for new tasks";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node)
    {
        if (node.Node.Status.State != NodeState.Ready)
        {
            var state = node.Node.Status.State switch
            {
                NodeState.Down => "down",
                NodeState.Disconnected => "shutting down",
                _ => "not responding",
            };
            yield return new Lack(state, [new Remedy(RemedyKind.BringBack, "bring that node back")]);
        }

        if (node.Node.Spec.Availability != NodeAvailability.Active)
        {
            var activate = Remedy.UpdateNode(RemedyKind.Activate, "--availability", "active");
            yield return new Lack(node.Node.Spec.Availability == NodeAvailability.Drain ? "drained" : "paused", [activate]);
        }
    }
}
