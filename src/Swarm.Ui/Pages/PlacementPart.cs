using Swarm.Manager.Forecasts;
using Swarm.Manager.Scheduling.Explanations;
using Swarm.Model;

namespace Swarm.Ui.Pages;

/// <summary>The sentences of `service why` on one open page. They may cost a whole plan, so they follow the cluster more slowly.</summary>
internal sealed class PlacementPart(PlanQueue plans)
{
    private const int MaxExplanations = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private Html? _html;
    private DateTimeOffset _madeAt;

    internal Html Render(Snapshot snapshot, Service service)
    {
        // The time of day can also step back.
        var isDue = _html is null || (snapshot.Now - _madeAt).Duration() >= Interval;
        if (isDue && plans.TryExplain(snapshot.View, service) is { } explanations)
        {
            _html = Of(explanations);
            _madeAt = snapshot.Now;
        }

        return _html ?? Html.Of($"<p>The manager is busy with another plan. This part follows in a moment.</p>");
    }

    /// <summary>The tasks that wait come first, so that the limit does not hide them.</summary>
    private static Html Of(IReadOnlyList<Explanation> all)
    {
        var shown = all.OrderBy(explanation => explanation.Node.Length > 0).Take(MaxExplanations).Select(LinesOf);
        return Html.Of($"{shown}{Parts.More(all.Count - MaxExplanations)}");
    }

    private static Html LinesOf(Explanation explanation)
    {
        var details = Parts.Lines(explanation.Lacks.Concat(explanation.Remedies));
        return Html.Of($"""<div class="why">{explanation.Text}{details}</div>""");
    }
}
