using Swarm.Manager.Scheduling.State;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>All that a plan is made from.</summary>
/// <param name="Nodes">The nodes of the view, unless a caller wants to know what would happen with others.</param>
/// <param name="Due">The groups whose tasks may get a node now, in their <see cref="WaitingGroup.Order"/>.</param>
internal sealed record Snapshot(StoreView View, DateTimeOffset Now, NodeTable Nodes, IEnumerable<WaitingGroup> Due)
{
    /// <summary>What did not fit into the last plan's transaction.</summary>
    internal Remainder Remainder { get; init; } = Remainder.None;

    /// <summary>Returns the snapshot of a new leader, for which all waiting tasks are due.</summary>
    internal static Snapshot Of(StoreView view) =>
        new(view, view.Now, new TableFollower(view).Table, WaitingGroup.Of(view.Tasks.Where(WaitingGroup.Takes)));
}
