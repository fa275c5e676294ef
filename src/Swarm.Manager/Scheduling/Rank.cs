using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Ranks the nodes for a task; lower is better. Prefers nodes that can probably run it, then those with the
/// fewest tasks of the service, the most free resources of the kinds the task reserves, the fewest tasks overall, and
/// the lowest id.
/// </summary>
/// <param name="OfService">Number of tasks of the service on the node.</param>
/// <param name="Load">
/// Reserved share of the node's CPUs or memory in tenths, whichever is higher; 0 for a task that reserves neither.
/// </param>
/// <param name="Active">Number of tasks of all services on the node.</param>
internal readonly record struct Rank(Doubt Doubt, int OfService, int Load, int Active, string NodeId) : IComparable<Rank>
{
    internal static Rank Of(NodeInfo node, SwarmTask task, DateTimeOffset now) =>
        new(node.DoubtAbout(task, now), node.ActiveOf(task.ServiceId), LoadKind.Of(task.Spec.Reservations).Of(node), node.Active, node.Id);

    public int CompareTo(Rank other) =>
        Doubt != other.Doubt ? Doubt - other.Doubt
        : OfService != other.OfService ? OfService.CompareTo(other.OfService)
        : Load != other.Load ? Load.CompareTo(other.Load)
        : Active != other.Active ? Active.CompareTo(other.Active)
        : string.CompareOrdinal(NodeId, other.NodeId);
}
