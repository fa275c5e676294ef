using Swarm.Api.Wire;
using Swarm.Manager.Features.Volumes;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>What the pages show: this manager's replica, and the last answers of the nodes.</summary>
internal sealed record Snapshot(StoreView View, ClusterOverview Overview, Standing Standing, DateTimeOffset Now)
{
    /// <summary>What the managers have just said, if the page shows it.</summary>
    internal IReadOnlyList<ConsensusState> Replicas { get; init; } = [];

    /// <summary>The copies that the nodes have listed, if the page shows them and they have answered.</summary>
    internal VolumeSurvey? Copies { get; init; }
}

/// <param name="Section">The entry of the navigation to which the page belongs.</param>
/// <param name="Live">Renders the part that follows the cluster.</param>
internal sealed record Page(string Title, string Section, Func<Snapshot, Html> Live)
{
    /// <summary>The part below, which is sent once: forms, and what the script fills.</summary>
    internal Html Fixed { get; init; } = Html.Empty;

    /// <summary>The query with which the browser asks for the updates of the live part.</summary>
    internal string Query { get; init; } = "";

    /// <summary>The only service that the page shows, so that no other is read or measured.</summary>
    internal string? ServiceId { get; init; }

    /// <summary>Whether the managers are asked for their replicas, which change without a commit.</summary>
    internal bool ShowsReplicas { get; init; }

    /// <summary>Whether the nodes are asked for their volumes, instead of their load.</summary>
    internal bool ShowsCopies { get; init; }

    /// <summary>Returns a page that says one thing, such as why there is no other.</summary>
    internal static Page Saying(string title, string sentence) => new(title, "none", _ => $"<p>{sentence}</p>");

    internal Html Render(Snapshot snapshot) => $"{snapshot.Standing.Render(snapshot.View)}{Live(snapshot)}";
}
