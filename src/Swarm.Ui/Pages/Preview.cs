using System.Security.Cryptography;
using System.Text;
using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>The dry run of an action.</summary>
/// <param name="Digest">Changes with what is at stake, so that a form confirms only the effect that its user has seen.</param>
/// <param name="Refusal">Why the action is not possible, or <c>null</c>.</param>
internal sealed record Preview(Html Text, string Digest, string? Refusal = null)
{
    internal static async Task<Preview> OfAsync(
        StoreView view,
        PlanQueue plans,
        Controls controls,
        PageAction action,
        CancellationToken cancellation
    )
    {
        Forecast forecast = null!;
        var refusal = await Refusals.OfAsync(async () =>
            forecast = await plans.ForecastAsync(view, copy => action.Run(controls.On(copy), cancellation), cancellation)
        );
        if (refusal is not null)
        {
            return new(ParagraphOf(new($"This is not possible: {refusal}", IsWarning: true)), "", refusal);
        }

        return Of(
            view,
            forecast,
            action.Target.NodeId is { } id ? EffectsOn(view, id, forecast) : HarmTo(action.Target.Services, forecast)
        );
    }

    private static Preview Of(StoreView view, Forecast forecast, IEnumerable<string> stakes)
    {
        var lines = new ForecastText(view).LinesOf(forecast);
        var text = string.Join('\n', stakes.Order(StringComparer.Ordinal));
        var digest = text.Length == 0 ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        var caveats = forecast.Caveats.Select(caveat => new ForecastLine(caveat, IsWarning: true));
        return new(Html.Of($"{lines.Concat(caveats).Select(ParagraphOf)}"), digest);
    }

    /// <summary>Only what lasts, because the tasks of a service that crashes change every few seconds, when a rollback is urgent.</summary>
    private static IEnumerable<string> HarmTo(IReadOnlyList<string> services, Forecast forecast)
    {
        var losses = forecast.Data.Where(item => item.Fate == DataFate.StaysBehind).Select(item => (item.Service, Harm: item.Name));
        var waits = forecast.Slots.Where(slot => slot.Action == SlotAction.Wait).Select(slot => (slot.Service, Harm: "waits"));
        var outages = forecast.Outages.Where(outage => outage.Lasts).Select(outage => (outage.Service, Harm: "is down"));
        return losses.Concat(waits).Concat(outages).Distinct().Where(one => services.Contains(one.Service)).Select(one => $"{one}");
    }

    /// <summary>
    /// Caveats, certainty and the nodes that tasks go to change with any other service that rolls, which must not keep an operator from
    /// acting. So does the step at which an unfinished forecast ends, for which the services on the node stand.
    /// </summary>
    private static IEnumerable<string> EffectsOn(StoreView view, string nodeId, Forecast forecast)
    {
        if (!forecast.IsFinished)
        {
            return view.TasksOnNode(nodeId).Where(task => task.DesiredState <= TaskState.Running).Select(task => task.ServiceId).Distinct();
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
