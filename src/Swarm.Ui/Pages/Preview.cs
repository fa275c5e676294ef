using System.Security.Cryptography;
using System.Text;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>The dry run of an action.</summary>
/// <param name="Digest">Changes with the effect on the node, so that a form confirms only the one that its user has seen.</param>
internal sealed record Preview(Html Text, string Digest)
{
    internal static async Task<Preview> OfAsync(StoreView view, PlanQueue plans, PageAction action, CancellationToken cancellation)
    {
        if (action.Trial is not { } trial)
        {
            return new(Html.Empty, "");
        }

        try
        {
            return Of(view, await plans.ForecastAsync(view, copy => trial.Run(copy, cancellation), cancellation), trial.NodeId);
        }
        catch (ControlException refusal)
        {
            // The action itself gets the same refusal.
            return new(ParagraphOf(new(refusal.Reason, IsWarning: true)), "");
        }
    }

    private static Preview Of(StoreView view, Forecast forecast, string nodeId)
    {
        var lines = new ForecastText(view).LinesOf(forecast);
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', EffectsOn(nodeId, forecast).Order(StringComparer.Ordinal))));
        var caveats = forecast.Caveats.Select(caveat => new ForecastLine(caveat, IsWarning: true));
        return new(Html.Of($"{lines.Concat(caveats).Select(ParagraphOf)}"), Convert.ToHexStringLower(digest));
    }

    /// <summary>
    /// Caveats, certainty and the nodes that tasks go to change with any other service that rolls, which must not keep an operator from
    /// acting. So does the step at which an unfinished forecast ends.
    /// </summary>
    private static IEnumerable<string> EffectsOn(string nodeId, Forecast forecast)
    {
        if (!forecast.IsFinished)
        {
            return ["unfinished"];
        }

        var slots = forecast.Slots.Where(slot => slot.FromNodeId == nodeId || slot.ToNodeId == nodeId).ToList();
        var data = forecast.Data.Where(item => item.FromNodeId == nodeId || item.ToNodeId == nodeId);
        var services = slots.Select(slot => slot.Service).ToHashSet();
        var outages = forecast.Outages.Where(outage => services.Contains(outage.Service));
        return slots
            .Select(slot => $"{slot.Service} {slot.Slot} {slot.Action} {slot.KeepsRunning}")
            .Concat(data.Select(item => $"{item.Service} {item.Name} {item.Fate}"))
            .Concat(outages.Select(outage => $"{outage.Service} {outage.Lasts}"));
    }

    private static Html ParagraphOf(ForecastLine line) =>
        line.IsWarning ? Html.Of($"""<p class="banner">{line.Text}</p>""") : Html.Of($"<p>{line.Text}</p>");
}
