using Swarm.Manager.Features.Rebalancing;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <param name="ToNodeId">The forecast's node, or the plan's if the forecast has none.</param>
/// <param name="Waits">Whether the task's replacement would get no node.</param>
public sealed record ForecastMove(SwarmTask Task, string ToNodeId, bool Waits);

/// <summary>Says where the tasks of a rebalance land. Its plan chooses the tasks, and the scheduler then chooses their nodes.</summary>
/// <param name="Warnings">The sentences on waits, data that stays behind and outages, and then the caveats.</param>
public sealed record RebalanceForecast(IReadOnlyList<ForecastMove> Moves, IReadOnlyList<string> Warnings)
{
    /// <param name="rebalance">Makes the request on a store: first on a copy, and then on the real one unless this is a dry run.</param>
    public static async Task<RebalanceForecast> RunAsync(
        IObjectStore store,
        PlanQueue plans,
        Func<IObjectStore, Task<IReadOnlyList<TaskMove>>> rebalance,
        bool isDryRun,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<TaskMove> rehearsed = [];
        var before = await store.ReadAsync(cancellation);
        var forecast = await plans.ForecastAsync(before, async copy => rehearsed = await rebalance(copy), cancellation);
        var slots = forecast.Slots.ToLookup(slot => (slot.Service, slot.Slot));
        var moves = isDryRun ? rehearsed : await rebalance(store);
        var warnings = new ForecastText(before).LinesOf(forecast).Where(line => line.IsWarning).Select(line => line.Text);
        return new([.. moves.Select(Foresee)], [.. warnings, .. forecast.Caveats]);

        ForecastMove Foresee(TaskMove move)
        {
            var slot = slots[(move.Task.ServiceName, move.Task.Slot)].FirstOrDefault();
            return new(move.Task, slot is { ToNodeId.Length: > 0 } ? slot.ToNodeId : move.ToNodeId, slot?.Action == SlotAction.Wait);
        }
    }
}
