using Swarm.Model;
using Swarm.Store;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>The reports of chaos runs. A report is a config with <see cref="Label"/> that contains the report's HTML.</summary>
internal static class ReportPages
{
    private const string Label = "swarm.chaos.report";

    internal static Page List { get; } = new("Chaos reports", "reports", Render);

    internal static Config? Find(StoreView view, string name) => view.Configs.FindByName(name) is { } one && IsReport(one) ? one : null;

    private static Html Render(Snapshot snapshot)
    {
        var table = Table<Config>(
            [.. snapshot.View.Configs.Where(IsReport).OrderByDescending(report => report.Meta.CreatedAt)],
            $"There are no reports.",
            ("Report", report => Html.Of($"""<a href="reports/{report.Annotations.Name}">{report.Annotations.Name}</a>""")),
            ("Added", report => Time(snapshot.View.TimeOfDay(report.Meta.CreatedAt))),
            ("Note", report => Text(report.Annotations.Labels[Label]))
        );
        return $"""
            {table}
            <p>Add the report of a <code>swarm chaos run</code> with <code>swarm config create --label {Label} NAME report.html</code>.</p>
            """;
    }

    private static bool IsReport(Config config) => config.Annotations.Labels.ContainsKey(Label);
}
