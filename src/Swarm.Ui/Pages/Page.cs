using Swarm.Api.Wire;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>What the pages show: this manager's replica, and the last measurement of the nodes.</summary>
internal sealed record Snapshot(StoreView View, ClusterOverview Overview, DateTimeOffset Now);

/// <param name="Section">The entry of the navigation to which the page belongs.</param>
/// <param name="Live">Renders the part that follows the cluster.</param>
internal sealed record Page(string Title, string Section, Func<Snapshot, Html> Live)
{
    /// <summary>The part below, which is sent once: forms, and what the script fills.</summary>
    internal Html Fixed { get; init; } = Html.Empty;

    /// <summary>The only service that the page shows, so that no other is read or measured.</summary>
    internal string? ServiceId { get; init; }

    internal Html Render(Snapshot snapshot) =>
        snapshot.Overview.HasLeader
            ? Live(snapshot)
            : Html.Of(
                $"""<p class="banner">The cluster has no leader. This is the last state that this manager knows.</p>{Live(snapshot)}"""
            );
}
