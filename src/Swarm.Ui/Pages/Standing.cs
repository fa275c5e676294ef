using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>Says which manager serves a page, whether it follows a leader, and which others there are.</summary>
/// <param name="Loss">Is <c>null</c> while it has a leader.</param>
/// <param name="IsForwarded">Whether the browser comes through a tunnel or a lab's port, and so lacks a route to the others.</param>
internal sealed record Standing(string NodeId, LeaderLoss? Loss, bool IsForwarded)
{
    internal Html Render(StoreView view)
    {
        var name = view.Nodes.Find(NodeId)?.Description.Hostname ?? NodeId;
        var others = view
            .Nodes.Where(node => node.Manager is not null && node.Id != NodeId)
            .OrderBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .Select((node, index) => Html.Of($"{(index == 0 ? " The others: " : ", ")}{LinkTo(node, view.Cluster?.Ui)}"))
            .ToList();
        var advice = others.Count > 0 ? Html.Of($" For a link to another manager, run <code>swarm ui</code> there.") : Html.Empty;
        var since = Html.Of($"{(Loss is { IsSinceStart: true } ? "its start at " : "")}{Parts.Time(Loss?.At)}");
        var warning = Loss is null
            ? Html.Empty
            : Html.Of($"Manager {name} has had no leader since {since}. This is the last state that it knows.{advice}");
        return $"""
            <p id="leaderless" class="banner outdated" role="alert">{warning}</p>
            <p id="manager" class="muted">Manager {name} serves this page.{others}</p>
            """;
    }

    private Html LinkTo(Node manager, ClusterUi? ui)
    {
        var (name, address) = (manager.Description.Hostname, manager.Status.Address);
        var isServedThere = ui is not null && address.Length > 0 && (ui.Addresses.IsEmpty || ui.Addresses.Contains(address));
        return isServedThere && !IsForwarded
            ? Html.Of($"""<a href="{new UriBuilder(Uri.UriSchemeHttps, address, ui!.Port).ToString()}">{name}</a>""")
            : Parts.Text(name);
    }
}

/// <param name="IsSinceStart">Whether the manager has started without a leader, so that its state may be much older.</param>
internal sealed record LeaderLoss(DateTimeOffset At, bool IsSinceStart);
