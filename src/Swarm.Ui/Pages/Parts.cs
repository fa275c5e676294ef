using Swarm.Api.Wire;
using Swarm.Contracts.Values;

namespace Swarm.Ui.Pages;

/// <summary>Markup that several pages use.</summary>
internal static class Parts
{
    /// <summary>Maximum number of rows in a table.</summary>
    private const int MaxRows = 1000;

    /// <summary>The columns that the page shares with `swarm top`. 100 % is one busy CPU.</summary>
    internal static OverviewColumns Shared { get; } = new(HumanUnits.Size, cpus => FormattableString.Invariant($"{cpus * 100:0} %"), "");

    /// <summary>Shows shared columns as text, unless the page has its own columns in the place of one.</summary>
    internal static (string, Func<T, Html>)[] Replace<T>(
        IEnumerable<OverviewColumn<T>> shared,
        Dictionary<string, (string, Func<T, Html>)[]> own
    ) => [.. shared.SelectMany(column => own.GetValueOrDefault(column.Name, [(column.Name, row => Text(column.Text(row)))]))];

    /// <summary>Returns a table. On a narrow screen, each row becomes a card whose cells name their column.</summary>
    /// <param name="empty">Shown instead of a table without rows.</param>
    internal static Html Table<T>(IReadOnlyCollection<T> rows, Html empty, params (string Name, Func<T, Html> Cell)[] columns)
    {
        var head = columns.Select(column => column.Name.Length > 0 ? Html.Of($"<th>{column.Name}</th>") : Html.Of($"<td></td>"));
        var body = rows.Take(MaxRows)
            .Select(row => columns.Select(column => Html.Of($"""<td data-name="{column.Name}">{column.Cell(row)}</td>""")))
            .Select(cells => Html.Of($"<tr>{cells}</tr>"));
        return rows.Count == 0
            ? Html.Of($"""<p class="muted">{empty}</p>""")
            : Html.Of($"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>{More(rows.Count - MaxRows)}");
    }

    internal static Html More(int count) => count > 0 ? Html.Of($"""<p class="muted">and {count} more</p>""") : Html.Empty;

    internal static Html Text(string? text) => $"{text}";

    internal static string Word(Enum value) => value.ToString().ToLowerInvariant();

    internal static Html Lines(IEnumerable<string> lines) => $"{lines.Select(line => Html.Of($"<div>{line}</div>"))}";

    /// <summary>Lists names and their values, except the empty ones.</summary>
    internal static Html Facts(params IEnumerable<(string Name, Html Value)> facts) =>
        $"<dl>{facts.Where(fact => !fact.Value.IsEmpty).Select(fact => Html.Of($"<dt>{fact.Name}</dt><dd>{fact.Value}</dd>"))}</dl>";

    /// <summary>Returns the state of a task or a node, with its colour.</summary>
    internal static Html State(string state) => $"""<span class="{ToneOf(state)}">{state}</span>""";

    internal static string ToneOf(string state) =>
        state switch
        {
            "running" or "ready" or "complete" or "current" or "stable" or "completed" or "updated" or "ran" or "leader" or "won" => "good",
            "failed" or "rejected" or "orphaned" or "down" or "away" or "diverged" or "nothing" or "rolled back" or "no answer" => "bad",
            "shutdown" or "aside" or "unchanged" or "not begun" or "superseded" or "removed" or "follower" => "muted",
            _ => "busy",
        };

    internal static Html Bytes(long? bytes) => Text(Shared.Size(bytes));

    /// <summary>Returns a bar that browsers draw green, yellow from 75 %, and red from 90 %.</summary>
    internal static Html Meter(string name, double? used, double total) =>
        used is null
            ? Html.Empty
            : Html.Of($"""<label>{name} <meter value="{used / total:0.00}" low="0.75" high="0.9" optimum="0"></meter></label>""");

    internal static Html Time(DateTimeOffset? at) => at is null ? Html.Empty : Html.Of($"{at.Value.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");

    internal static Html ServiceLink(string name) => $"""<a href="services/{Uri.EscapeDataString(name)}">{name}</a>""";
}
