using Swarm.Manager.Features.Rebalancing;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>Says where the tasks of a rebalance land. Its plan only chooses the tasks, and the scheduler then chooses their nodes.</summary>
public static class RebalanceForecast
{
    /// <summary>Returns the moves with the forecast's nodes. A task for which it finds none has an empty one.</summary>
    /// <param name="rebalance">Makes the request on a store: first on a copy, and then on the real one unless this is a dry run.</param>
    public static async Task<IReadOnlyList<TaskMove>> RunAsync(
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
        var slots = forecast.Slots.ToLookup(slot => (slot.Service, slot.Slot), slot => slot.ToNodeId);
        var moves = isDryRun ? rehearsed : await rebalance(store);
        return [.. moves.Select(move => move with { ToNodeId = slots[(move.Task.ServiceName, move.Task.Slot)].FirstOrDefault("") })];
    }
}
