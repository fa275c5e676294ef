using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Images;

namespace Swarm.Api.Membership;

/// <summary>An extension of Docker's API that reads and sets the cluster's <see cref="CleanupPolicy"/>.</summary>
internal static class CleanupEndpoints
{
    private const string On = "on",
        Off = "off";

    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/swarm/cleanup-policy", context => ShowAsync(context, access));
        routes.MapPost("/swarm/cleanup-policy", context => SetAsync(context, access));
    }

    private static async Task ShowAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        await context.WriteJsonAsync(new CleanupPolicy(view.Cluster?.CleansUp == true ? On : Off), SwarmJson.Default.CleanupPolicy);
    }

    private static async Task SetAsync(HttpContext context, ManagerAccess access)
    {
        var policy = (await context.ReadJsonAsync(SwarmJson.Default.CleanupPolicy))?.Policy;
        if (policy is not (On or Off))
        {
            throw EngineException.BadRequest($"invalid policy \"{policy}\": expected {On} or {Off}");
        }

        await access.Cluster.SetCleanupAsync(policy == On, context.RequestAborted);
        await context.SendEmptyAsync();
    }
}
