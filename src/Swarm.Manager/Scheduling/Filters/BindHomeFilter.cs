using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts only the node that has the data of a task's bind mount.</summary>
internal sealed class BindHomeFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Data;

    public bool AppliesTo(TaskNeeds needs) => needs.Home is not null;

    public bool Accepts(TaskNeeds needs, NodeInfo node) => needs.Home!.Node.Id == node.Id;

    public string Explain(int nodes) => nodes == 1 ? "missing data on 1 node" : $"missing data on {nodes} nodes";

    // The reason in the task's status says how to leave the node.
    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node) =>
        [new Lack($"the task's data is on {needs.Home!.Node.Description.Hostname}", [])];
}
