using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>After a restore, accepts only nodes on which the data of each of the task's mounts has been found.</summary>
internal sealed class AwaitedDataFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Data;

    public bool AppliesTo(TaskNeeds needs) => !needs.Awaited.IsEmpty;

    public bool Accepts(TaskNeeds needs, NodeInfo node) => IsOn(node.Id, needs.Awaited);

    public string Explain(int nodes) => nodes == 1 ? "missing data on 1 node" : $"missing data on {nodes} nodes";

    internal static bool IsOn(string nodeId, IEnumerable<AwaitedData> awaited) =>
        awaited.GroupBy(data => data.Source).All(copies => copies.Any(data => data.NodeId == nodeId));
}
