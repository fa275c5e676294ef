using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes below the maximum number of replicas per node.</summary>
internal sealed class MaxReplicasFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.MaxReplicas;

    public bool AppliesTo(TaskNeeds needs) => needs.Task.Spec.Placement.MaxReplicasPerNode > 0;

    public bool Accepts(TaskNeeds needs, NodeInfo node)
    {
        var limit = needs.Task.Spec.Placement.MaxReplicasPerNode;
        return limit == 0 || (ulong)node.PlacesOf(needs.Task.ServiceId) < limit;
    }

    public string Explain(int nodes) => "max replicas per node limit exceed";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node)
    {
        var (places, limit) = (node.PlacesOf(needs.Task.ServiceId), needs.Task.Spec.Placement.MaxReplicasPerNode);
        var raise = Remedy.UpdateService(RemedyKind.RaiseLimit, needs.Task, "--replicas-max-per-node", $"{places + 1}");
        yield return new Lack($"no place for another replica ({places} there, {limit} allowed)", [raise]);
    }
}
