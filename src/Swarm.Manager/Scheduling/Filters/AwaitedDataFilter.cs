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

    // The reason in the task's status says how to recover the data.
    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node) =>
        from data in needs.Awaited
        group data by data.Source into copies
        where !IsOn(node.Id, copies)
        select new Lack($"{copies.First().Name} was not found there after the restore", []);

    internal static bool IsOn(string nodeId, IEnumerable<AwaitedData> awaited) =>
        awaited.GroupBy(data => data.Source).All(copies => copies.Any(data => data.NodeId == nodeId));
}
