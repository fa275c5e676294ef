using Swarm.Api.Wire;
using Swarm.Manager.Forecasts;
using Swarm.Store;

namespace Swarm.Api.DryRuns;

/// <summary>Converts a forecast to the API's type.</summary>
internal static class DryRunWriter
{
    internal static DryRunResult Write(StoreView before, Forecast forecast, IEnumerable<string> warnings) =>
        new(
            [.. forecast.Slots.Select(TaskOf)],
            [.. forecast.Data.Select(DataOf)],
            [.. forecast.Outages.Select(outage => new DryRunOutage(outage.Service, outage.Lasts, outage.IsCertain))],
            [.. new ForecastText(before).LinesOf(forecast).Select(line => new DryRunLine(line.Text, line.IsWarning))],
            [.. warnings.Concat(forecast.Caveats).Distinct()]
        );

    private static DryRunTask TaskOf(SlotChange slot) =>
        new(
            slot.Service,
            slot.Slot,
            slot.Action.ToString().ToLowerInvariant(),
            slot.FromNodeId,
            slot.ToNodeId,
            slot.Reason,
            slot.KeepsRunning,
            slot.IsCertain
        );

    private static DryRunData DataOf(DataChange data) =>
        new(data.Service, data.Name, data.Fate == DataFate.Moves, data.FromNodeId, data.ToNodeId, data.IsCertain);
}
