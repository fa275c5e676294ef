using Swarm.Api.DryRuns;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Wire;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Says what a deployment that has passed its check would do to the tasks.</summary>
internal static class StackForecast
{
    private const string OfSentData = "A task whose data is still to be sent starts on the node that gets the data, which may be another.";

    internal static async Task<DryRunResult> OfAsync(
        StoreView before,
        StackSteps steps,
        ManagerAccess access,
        INetworkCatalog networks,
        CancellationToken cancellation
    )
    {
        var forecast = await access.Plans.ForecastAsync(
            before,
            copy => new StackRehearsal(access.RehearsingOn(copy), networks, cancellation).BeginAsync(steps),
            cancellation
        );
        string[] warnings = steps.Filled is [_, ..] ? [OfSentData] : [];
        return DryRunWriter.Write(before, forecast, warnings);
    }
}
