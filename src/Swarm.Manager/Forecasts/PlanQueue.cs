using Swarm.Manager.Scheduling.Explanations;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>Lets a manager compute one forecast or one whole plan for its users at a time, so that its loops keep their share.</summary>
public sealed class PlanQueue
{
    internal SemaphoreSlim Turn { get; } = new(1);

    /// <param name="change">Makes the request on a copy. It may wait for a registry, so the turn begins only afterwards.</param>
    public async Task<Forecast> ForecastAsync(StoreView before, Func<IObjectStore, Task> change, CancellationToken cancellation)
    {
        var hasTurn = false;
        try
        {
            return await Forecaster.RunAsync(before, ChangeAndWaitAsync, cancellation);
        }
        finally
        {
            if (hasTurn)
            {
                Turn.Release();
            }
        }

        async Task ChangeAndWaitAsync(IObjectStore copy)
        {
            await change(copy);
            await Turn.WaitAsync(cancellation);
            hasTurn = true;
        }
    }

    public async Task<IReadOnlyList<Explanation>> ExplainAsync(StoreView view, Service service, CancellationToken cancellation)
    {
        if (!ServiceExplanation.NeedsPlan(view, service))
        {
            return ServiceExplanation.Of(view, service);
        }

        await Turn.WaitAsync(cancellation);
        return ExplainAndRelease(view, service);
    }

    /// <summary>Returns <c>null</c> instead of waiting for a turn.</summary>
    public IReadOnlyList<Explanation>? TryExplain(StoreView view, Service service)
    {
        if (!ServiceExplanation.NeedsPlan(view, service))
        {
            return ServiceExplanation.Of(view, service);
        }

        return Turn.Wait(TimeSpan.Zero) ? ExplainAndRelease(view, service) : null;
    }

    private IReadOnlyList<Explanation> ExplainAndRelease(StoreView view, Service service)
    {
        try
        {
            return ServiceExplanation.Of(view, service);
        }
        finally
        {
            Turn.Release();
        }
    }
}
