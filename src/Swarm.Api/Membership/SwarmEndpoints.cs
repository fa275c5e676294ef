using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Membership;

/// <summary>The /swarm endpoints: this node's membership, and the settings of the cluster.</summary>
internal static class SwarmEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, INodeLifecycle node, ManagerAccess access)
    {
        routes.MapGet("/swarm", context => InspectAsync(context, access));
        routes.MapPost("/swarm/init", context => InitAsync(context, node, access));
        routes.MapPost("/swarm/join", context => JoinAsync(context, node));
        routes.MapPost("/swarm/leave", context => LeaveAsync(context, node));
        routes.MapPost("/swarm/update", context => UpdateAsync(context, access));
        routes.MapGet("/swarm/unlockkey", context => UnlockKeyAsync(context, access));
        routes.MapPost("/swarm/unlock", context => UnlockAsync(context, node));
    }

    private static async Task InspectAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var cluster = view.Cluster ?? throw new NoLeaderException();
        await context.WriteJsonAsync(ClusterMapping.Inspect(view, cluster), SwarmJson.Default.ClusterInspect);
    }

    private static async Task InitAsync(HttpContext context, INodeLifecycle node, ManagerAccess access)
    {
        var request = await context.ReadJsonAsync(SwarmJson.Default.InitRequest) ?? new InitRequest();
        var present = request.ForceNewCluster == true ? node.Store?.View.Cluster : null;
        var cluster = InitSettings.Apply(request, present ?? new Cluster());
        var init = new SwarmInit(
            request.ListenAddr ?? "",
            request.AdvertiseAddr ?? "",
            request.DataPathAddr ?? "",
            (int)(request.DataPathPort ?? 0),
            cluster.DefaultAddressPool,
            cluster.SubnetSize,
            request.ForceNewCluster ?? false,
            ClusterMapping.Availability(request.Availability),
            cluster.Spec
        )
        {
            Root = ClusterSpecReader.ReadRoot(request.Spec),
            MaySeparate = !context.QueryParsedBool("keepIdentity"),
        };

        // Only what was sent is checked, so that no stored value can prevent a recovery.
        access.Roots.Check(request.Spec?.CAConfig?.ExternalCAs is [_, ..] ? cluster.Spec : new(), init.Root);
        var id = await node.InitAsync(init with { Amend = token => AmendAsync(access, request, init, token) }, context.RequestAborted);
        await context.WriteJsonAsync(id, SwarmJson.Default.String);
    }

    /// <summary>Applies the settings after a recovery. Only now can they be compared with a log that was not open before.</summary>
    private static async Task AmendAsync(ManagerAccess access, InitRequest request, SwarmInit init, CancellationToken cancellation)
    {
        try
        {
            await access.Cluster.AmendAsync(cluster => InitSettings.Apply(request, cluster), init.Root, cancellation);
            if (request.Availability is [_, ..])
            {
                await access.Nodes.SetAvailabilityAsync(access.NodeId, init.Availability, cancellation);
            }
        }
        catch (Exception refusal) when (refusal is EngineException or ControlException)
        {
            throw new EngineException(500, $"the swarm was recovered, but its settings were not applied: {refusal.Message}", refusal);
        }
    }

    private static async Task JoinAsync(HttpContext context, INodeLifecycle node)
    {
        var request = await context.ReadJsonAsync(SwarmJson.Default.JoinRequest) ?? new JoinRequest();
        if (request.RemoteAddrs is null or { Count: 0 })
        {
            throw EngineException.BadRequest("at least 1 RemoteAddr is required to join");
        }

        await node.JoinAsync(
            new SwarmJoin(
                request.ListenAddr ?? "",
                request.AdvertiseAddr ?? "",
                request.DataPathAddr ?? "",
                request.RemoteAddrs,
                request.JoinToken ?? "",
                ClusterMapping.Availability(request.Availability)
            ),
            context.RequestAborted
        );
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task LeaveAsync(HttpContext context, INodeLifecycle node)
    {
        var force = context.QueryBool("force");
        var warnings = await node.PrepareLeaveAsync(force, context.RequestAborted);
        await node.LeaveAsync(force, context.RequestAborted);
        context.Response.Headers[SwarmHeaders.Warning] = SwarmHeaders.Encode(warnings);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task UpdateAsync(HttpContext context, ManagerAccess access)
    {
        var wire = await context.ReadJsonAsync(SwarmJson.Default.Spec);
        var spec = ClusterSpecReader.Read(wire, basis: new(), stored: access.Store.View.Cluster?.Spec ?? new());
        var version = context.QueryVersion("swarm");
        var worker = context.QueryParsedBool("rotateWorkerToken");
        var manager = context.QueryParsedBool("rotateManagerToken");
        var rotations = new ClusterRotations(worker, manager, UnlockKey: context.QueryParsedBool("rotateManagerUnlockKey"));
        await access.Cluster.UpdateAsync(version, spec, ClusterSpecReader.ReadRoot(wire), rotations, context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task UnlockKeyAsync(HttpContext context, ManagerAccess access)
    {
        var key = await access.Cluster.UnlockKeyAsync(context.RequestAborted);
        await context.WriteJsonAsync(new UnlockKeyResponse { UnlockKey = key }, SwarmJson.Default.UnlockKeyResponse);
    }

    private static async Task UnlockAsync(HttpContext context, INodeLifecycle node)
    {
        var request = await context.ReadJsonAsync(SwarmJson.Default.UnlockRequest) ?? new UnlockRequest();
        await node.UnlockAsync(request.UnlockKey ?? "", context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }
}
