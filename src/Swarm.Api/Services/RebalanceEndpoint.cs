using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Forecasts;

namespace Swarm.Api.Services;

/// <summary>
/// POST /services/{id}/rebalance?budget=N&amp;dryRun=true&amp;volumes=true, an extension of Docker's API: spreads the tasks evenly
/// over the nodes, or makes room for a waiting one, and returns the moves.
/// </summary>
internal static class RebalanceEndpoint
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access) =>
        routes.MapPost("/services/{id}/rebalance", context => RebalanceAsync(context, access));

    private static async Task RebalanceAsync(HttpContext context, ManagerAccess access)
    {
        var budget = context.QueryString("budget") is { Length: > 0 } text ? Budget(text) : ServiceControl.MaxMoves;
        var (service, withVolumes) = (context.RouteString("id"), context.QueryParsedBool("volumes"));
        var isDryRun = context.QueryParsedBool("dryRun");
        var forecast = await RebalanceForecast.RunAsync(
            access.Store,
            access.Plans,
            store => access.Services.On(store).RebalanceAsync(service, budget, withVolumes, context.RequestAborted),
            isDryRun,
            context.RequestAborted
        );
        await context.WriteJsonAsync(
            new ServiceRebalanceResponse
            {
                Moves =
                [
                    .. forecast.Moves.Select(move => new TaskMove
                    {
                        TaskID = move.Task.Id,
                        Slot = move.Task.Slot,
                        From = move.Task.NodeId,
                        To = move.ToNodeId,
                        Waits = move.Waits,
                        ServiceName = move.Task.MakesRoom ? move.Task.ServiceName : null,
                    }),
                ],
                Warnings = isDryRun ? forecast.Warnings : null,
            },
            SwarmJson.Default.ServiceRebalanceResponse
        );
    }

    private static int Budget(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var budget)
            ? budget
            : throw EngineException.BadRequest($"invalid budget '{text}': not a number");
}
