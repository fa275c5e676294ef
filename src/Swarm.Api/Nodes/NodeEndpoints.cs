using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Load;

namespace Swarm.Api.Nodes;

/// <summary>The /nodes endpoints.</summary>
internal static class NodeEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/nodes", context => ListAsync(context, access));
        routes.MapGet("/nodes/{id}", context => InspectAsync(context, access));
        routes.MapDelete("/nodes/{id}", context => RemoveAsync(context, access));
        routes.MapPost("/nodes/{id}/update", context => UpdateAsync(context, access));
        routes.MapPost("/nodes/prune", context => PruneAsync(context, access));
    }

    /// <summary>An extension of Docker's API: removes unused containers, images and build cache from all nodes.</summary>
    private static async Task PruneAsync(HttpContext context, ManagerAccess access)
    {
        var (all, volumes) = (context.QueryParsedBool("all"), context.QueryParsedBool("volumes"));
        var pruned = await access.Tasks.Prune.RunAsync(all, volumes, context.RequestAborted);
        await context.WriteJsonAsync<IReadOnlyList<NodePruneReport>>(
            [
                .. pruned.Select(one => new NodePruneReport
                {
                    ID = one.Node.Id,
                    Hostname = one.Node.Description.Hostname,
                    SpaceReclaimed = one.SpaceReclaimed,
                    Error = one.Error,
                }),
            ],
            SwarmJson.Default.IReadOnlyListNodePruneReport
        );
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var filters = Filters.Read(context, "id", "label", "membership", "name", "node.label", "role");
        var roles = filters["role"]
            .Select(one => NodeMapping.Role(one) ?? throw EngineException.BadRequest($"Invalid role filter: '{one}'"))
            .ToHashSet();

        // Every node in the store has been accepted. There are no pending members.
        var members = filters["membership"]
            .Select(one =>
                one.ToLowerInvariant() switch
                {
                    "accepted" => true,
                    "pending" => false,
                    _ => throw EngineException.BadRequest($"Invalid membership filter: '{one}'"),
                }
            )
            .ToHashSet();
        var store = access.Store;
        var view = await access.ReadAsync(context.RequestAborted);
        var managers = await store.MembersAsync(context.RequestAborted);
        var nodes = view
            .Nodes.Where(one =>
                filters.Prefix("id", one.Id)
                && filters.Prefix("name", one.Description.Hostname)
                && filters.Labels("label", one.Description.EngineLabels)
                && filters.Labels("node.label", one.Spec.Annotations.Labels)
                && (roles.Count == 0 || roles.Contains(one.Role))
                && (members.Count == 0 || members.Contains(true))
            )
            .Select(one => NodeMapping.Write(view, one, store.Leadership, managers));
        await context.WriteJsonAsync<IReadOnlyList<Node>>([.. nodes], SwarmJson.Default.IReadOnlyListNode);
    }

    private static async Task InspectAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var managers = await access.Store.MembersAsync(context.RequestAborted);
        var found = view.Node(context.RouteString("id"));
        var node = NodeMapping.Write(view, found, access.Store.Leadership, managers);

        // It changes without a new version of the node, so programs that compare nodes must not get it unasked.
        if (context.QueryParsedBool("reserved"))
        {
            var (cpus, memory) = NodeReservations.Of(view, found);
            var reserved = new Resources { NanoCPUs = cpus, MemoryBytes = memory };
            node = node with { Status = node.Status! with { Reserved = reserved } };
        }

        await context.WriteJsonAsync(node, SwarmJson.Default.Node);
    }

    private static async Task RemoveAsync(HttpContext context, ManagerAccess access)
    {
        var (node, force) = ((await access.ReadAsync(context.RequestAborted)).Node(context.RouteString("id")), context.QueryBool("force"));
        await Departures.WaitForDemotionAsync(access.Store, node.Id, access.Time, context.RequestAborted);
        if (force)
        {
            await Departures.WaitAsync(access.Store, node.Id, access.Time, context.RequestAborted);
        }

        var warnings = Departures.WarningsOf(access.Store.View, node.Id);
        await access.Nodes.RemoveAsync(node.Id, force, context.RequestAborted);
        context.Response.Headers[SwarmHeaders.Warning] = SwarmHeaders.Encode(warnings);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task UpdateAsync(HttpContext context, ManagerAccess access)
    {
        var spec = await context.ReadJsonAsync(SwarmJson.Default.NodeSpec) ?? new NodeSpec();
        var version = context.QueryVersion("node");
        var (nodes, id, wanted) = (access.Nodes, context.RouteString("id"), NodeMapping.Read(spec));
        var node = (await access.ReadAsync(context.RequestAborted)).Node(id);
        if (node.Spec.Role == Model.NodeRole.Manager && wanted.Role == Model.NodeRole.Worker && !context.QueryBool("force"))
        {
            await access.HandOverContentAsync(node, context.RequestAborted);
        }

        await nodes.UpdateAsync(id, version, wanted, context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }
}
