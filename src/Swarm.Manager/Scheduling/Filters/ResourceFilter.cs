using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes with enough free resources for the task's reservations.</summary>
internal sealed class ResourceFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Resources;

    public bool AppliesTo(TaskNeeds needs) => needs.Reservations is not { NanoCpus: 0, MemoryBytes: 0, Generic.IsDefaultOrEmpty: true };

    public bool Accepts(TaskNeeds needs, NodeInfo node) =>
        Fits(needs.Reservations.NanoCpus, FreeCpus(node))
        && Fits(needs.Reservations.MemoryBytes, FreeMemory(node))
        && node.ChooseGeneric(needs.Reservations.Generic) is not null;

    public string Explain(int nodes) => nodes == 1 ? "insufficient resources on 1 node" : $"insufficient resources on {nodes} nodes";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node)
    {
        List<(ResourceScale Scale, long Free)> all = [(ResourceScale.Cpus, FreeCpus(node)), (ResourceScale.Memory, FreeMemory(node))];
        foreach (var kind in needs.Reservations.Generic.Select(resource => resource.Kind).Distinct())
        {
            var scale = ResourceScale.Generic(kind);
            all.Add((scale, FreeGeneric(node, kind, scale.AmountIn(needs.Reservations))));
        }

        return all.Where(resource => !Fits(resource.Scale.AmountIn(needs.Reservations), resource.Free))
            .Select(resource => resource.Scale.LackOf(needs, node, resource.Free));
    }

    private static bool Fits(long wanted, long free) => wanted == 0 || wanted <= free;

    private static long FreeCpus(NodeInfo node) => node.Node.Description.Resources.NanoCpus - node.ReservedNanoCpus;

    private static long FreeMemory(NodeInfo node) => node.Node.Description.Resources.MemoryBytes - node.ReservedMemory;

    /// <summary>Searches the largest amount up to the wanted one that the node would grant.</summary>
    private static long FreeGeneric(NodeInfo node, string kind, long wanted)
    {
        var (low, high) = (0L, wanted);
        while (low < high)
        {
            var middle = high - (high - low) / 2;
            var isGranted = node.ChooseGeneric([new GenericResource { Kind = kind, Value = middle }]) is not null;
            (low, high) = isGranted ? (middle, high) : (low, middle - 1);
        }

        return low;
    }
}
