using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control.Requests;

namespace Swarm.Api.Membership;

/// <summary>
/// Extensions of Docker's API. POST /swarm/leader?node=ID transfers the leadership and returns the new leader's id. POST
/// /swarm/peers?addr=HOST:PORT gives this node the current address of a manager. GET /swarm/recovery asks the other managers.
/// </summary>
internal static class ManagerEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, INodeLifecycle node, ManagerAccess access)
    {
        routes.MapPost("/swarm/leader", context => TransferAsync(context, node, access));
        routes.MapPost("/swarm/peers", context => MeetAsync(context, node));
        routes.MapGet("/swarm/recovery", async context =>
            await context.WriteJsonAsync(await node.InquireAsync(context.RequestAborted), RecoveryJson.Default.RecoveryReport)
        );
        BackupEndpoints.Map(routes, access);
        CleanupEndpoints.Map(routes, access);
        EncryptionEndpoints.Map(routes, access);
    }

    private static async Task TransferAsync(HttpContext context, INodeLifecycle node, ManagerAccess access)
    {
        var reference = context.Request.Query["node"].ToString();
        var view = await access.ReadAsync(context.RequestAborted);
        var successor = reference.Length == 0 ? "" : view.Node(reference).Id;
        var leader = await node.TransferLeadershipAsync(successor, context.RequestAborted);
        await context.WriteJsonAsync(leader, SwarmJson.Default.String);
    }

    private static async Task MeetAsync(HttpContext context, INodeLifecycle node)
    {
        if (context.Request.Query["addr"].ToString() is not { Length: > 0 } address)
        {
            throw EngineException.BadRequest("addr is required: the host:port of a manager");
        }

        await node.MeetAsync(address, context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }
}
