using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>Selects the resources that determine the load of a node: those that the task itself reserves.</summary>
internal readonly record struct LoadKind(bool Cpus, bool Memory)
{
    internal static LoadKind Of(Resources? reservations) => new(reservations?.NanoCpus > 0, reservations?.MemoryBytes > 0);

    /// <summary>
    /// Returns the reserved share of CPUs or memory in tenths, whichever is higher, or 0 if neither counts.
    /// </summary>
    internal int Of(NodeInfo node)
    {
        var capacity = node.Node.Description.Resources;
        return Math.Max(
            Cpus ? Tenths(node.ReservedNanoCpus, capacity.NanoCpus) : 0,
            Memory ? Tenths(node.ReservedMemory, capacity.MemoryBytes) : 0
        );
    }

    private static int Tenths(long reserved, long capacity) => capacity <= 0 ? 10 : (int)(10 * (double)reserved / capacity);
}
