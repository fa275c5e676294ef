using Swarm.Api.Wire;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>The consensus as `swarm raft` shows it, with the elections as a timeline.</summary>
internal static class RaftPage
{
    internal static Page Page { get; } = new("Raft", "raft", Render) { ShowsReplicas = true };

    private static Html Render(Snapshot snapshot)
    {
        var picture = new ConsensusPicture(snapshot.Replicas, ConsensusPicture.DefaultEntries);
        var state = picture.ManagerColumns.Single(column => column.Name == "State");
        var managers = Table(
            picture.Managers,
            $"No manager answers.",
            Replace(picture.ManagerColumns, new() { [state.Name] = [(state.Name, manager => State(state.Text(manager)))] })
        );
        var entries = Table([.. picture.Entries.Reverse()], $"A snapshot has replaced all entries.", Replace(picture.EntryColumns, []));
        var elections = picture
            .Elections.Reverse()
            .Select(election =>
                Html.Of($"""<li><time>{Time(election.At)}</time><span class="{ToneOf(election.Outcome)}">{election.Text}</span></li>""")
            );
        var timeline =
            picture.Elections.Count == 0
                ? Html.Of($"""<p class="muted">The managers have held no election since their start.</p>""")
                : Html.Of($"""<ol class="timeline">{elections}</ol>""");
        return $"{managers}<h2>Elections</h2>{timeline}<h2>The end of the log</h2>{entries}";
    }
}
