using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Store;

namespace Swarm.Api.Networks;

/// <summary>The /networks endpoints.</summary>
internal static class NetworkEndpoints
{
    private const string ClusterScope = "swarm";

    /// <summary>The first API version with EnableIPv4.</summary>
    private static readonly ApiVersion FirstWithEnableIPv4 = new(1, 48);

    internal static readonly string[] Predefined = ["bridge", "host", "none"];

    public static void Map(IEndpointRouteBuilder routes, INetworkCatalog catalog, ManagerAccess access, TimeProvider time)
    {
        var cluster = new ClusterNetworks(access);
        routes.MapGet("/networks", context => ListAsync(context, catalog, cluster));
        routes.MapGet("/networks/{id}", context => InspectAsync(context, catalog, cluster, access));
        routes.MapPost("/networks/create", context => CreateAsync(context, catalog, cluster));
        routes.MapPost("/networks/prune", context => PruneAsync(context, catalog, cluster, time));
        routes.MapDelete("/networks/{id}", context => RemoveAsync(context, catalog, cluster));
        NetworkCheckEndpoint.Map(routes, access);
        routes.MapPost("/networks/{id}/connect", context => ConnectAsync(context, catalog));
        routes.MapPost("/networks/{id}/disconnect", context => DisconnectAsync(context, catalog));
    }

    /// <summary>
    /// Resolves a reference to a network of this node. Returns its name, or <c>null</c> if there is none.
    /// </summary>
    internal static string? FindName(INetworkCatalog catalog, string input)
    {
        var all = catalog.List();
        var matches = all.Where(one => one.Id == input || one.Name == input)
            .Concat(all.Where(one => one.Id.StartsWith(input, StringComparison.Ordinal)))
            .ToList();
        return matches.Count > 0 ? matches[0].Name : null;
    }

    private static async Task ListAsync(HttpContext context, INetworkCatalog catalog, ClusterNetworks cluster)
    {
        var filters = Filters.Read(context, "dangling", "driver", "id", "label", "name", "scope", "type");
        var unused = filters.Bool("dangling");
        if (filters["type"].FirstOrDefault(type => type is not ("custom" or "builtin")) is { } unknown)
        {
            throw EngineException.BadRequest($"invalid filter: 'type'='{unknown}'");
        }

        var view = await cluster.ReadAsync(context.RequestAborted);
        var networks = ListAll(catalog, view)
            .Where(one =>
                filters.Prefix("id", one.Id)
                && filters.Pattern("name", one.Name)
                && filters.Exact("driver", one.Driver)
                && filters.Exact("scope", one.Scope)
                && filters.ExactLabels("label", one.Labels)
                && filters.Exact("type", IsPredefined(one) ? "builtin" : "custom")
                && (unused is null || unused == IsUnused(view, one))
            );

        // Since API 1.28, only an inspection shows the containers of a network.
        var none = new Dictionary<string, EndpointResource>();
        var visible = context.ApiVersion() < new ApiVersion(1, 28) ? networks : networks.Select(one => one with { Containers = none });
        await context.WriteJsonAsync<IReadOnlyList<NetworkResource>>([.. visible], NetworkJson.Default.IReadOnlyListNetworkResource);
    }

    private static async Task InspectAsync(HttpContext context, INetworkCatalog catalog, ClusterNetworks cluster, ManagerAccess access)
    {
        var verbose = context.QueryBool("verbose");
        var scope = context.QueryString("scope");
        var view = await cluster.ReadAsync(context.RequestAborted);

        // Services may use the predefined networks of their nodes, so these belong to both scopes.
        var found = Find(
            [.. ListAll(catalog, view).Where(one => scope.Length == 0 || one.Scope == scope || (scope == "swarm" && IsPredefined(one)))],
            context.RouteString("id")
        );
        var details = view?.Networks.Find(found.Id) is { } network
            ? ClusterNetworkWriter.WriteDetails(view, network, access.NodeId, verbose)
            : found;
        await context.WriteJsonAsync(details, NetworkJson.Default.NetworkResource);
    }

    private static async Task CreateAsync(HttpContext context, INetworkCatalog catalog, ClusterNetworks cluster)
    {
        var request = await context.ReadJsonAsync(NetworkJson.Default.NetworkCreateRequest) ?? new NetworkCreateRequest();
        if (context.ApiVersion() < FirstWithEnableIPv4)
        {
            request = request with { EnableIPv4 = null };
        }

        var view = await cluster.ReadAsync(context.RequestAborted);
        if (ListAll(catalog, view).Any(one => one.Name == request.Name && !IsPredefined(one)))
        {
            throw new EngineException(StatusCodes.Status409Conflict, $"network with name {request.Name} already exists");
        }

        var id = await (
            ClusterNetworks.IsClusterScoped(request)
                ? cluster.CreateAsync(request, context.RequestAborted)
                : catalog.CreateAsync(request, context.RequestAborted)
        );
        await context.WriteJsonAsync(new NetworkCreated(id, ""), NetworkJson.Default.NetworkCreated, StatusCodes.Status201Created);
    }

    private static async Task RemoveAsync(HttpContext context, INetworkCatalog catalog, ClusterNetworks cluster)
    {
        var input = context.RouteString("id");
        var view = await cluster.ReadAsync(context.RequestAborted);
        var id = view is null ? input : Find(ListAll(catalog, view), input).Id;
        await (
            view?.Networks.Find(id) is null
                ? (Task)catalog.RemoveAsync(id, context.RequestAborted)
                : cluster.RemoveAsync(id, context.RequestAborted)
        );
        await context.SendEmptyAsync();
    }

    private static async Task ConnectAsync(HttpContext context, INetworkCatalog catalog)
    {
        var request = await context.ReadJsonAsync(NetworkJson.Default.NetworkConnectRequest) ?? new NetworkConnectRequest();
        await catalog.ConnectAsync(context.RouteString("id"), request, context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task DisconnectAsync(HttpContext context, INetworkCatalog catalog)
    {
        var request = await context.ReadJsonAsync(NetworkJson.Default.NetworkDisconnectRequest) ?? new NetworkDisconnectRequest();
        await catalog.DisconnectAsync(context.RouteString("id"), request, context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task PruneAsync(HttpContext context, INetworkCatalog catalog, ClusterNetworks cluster, TimeProvider time)
    {
        var filters = Filters.Read(context, "label", "label!", "until");
        var until = PruneUntil.Of(filters, time.GetUtcNow());
        var view = await cluster.ReadAsync(context.RequestAborted);
        var removed = new List<string>();
        foreach (
            var one in ListAll(catalog, view)
                .Where(one =>
                    IsUnused(view, one)
                    && filters.ExactLabels("label", one.Labels)
                    && filters.WithoutLabels("label!", one.Labels)
                    && (until is null || one.Created < until.Value.UtcDateTime)
                )
        )
        {
            try
            {
                removed.Add(
                    view?.Networks.Find(one.Id) is null
                        ? (await catalog.RemoveAsync(one.Id, context.RequestAborted)).Name
                        : (await cluster.RemoveAsync(one.Id, context.RequestAborted)).Annotations.Name
                );
            }
            catch (EngineException e) when (e.Status is StatusCodes.Status403Forbidden or StatusCodes.Status404NotFound)
            {
                // The network has come into use or was removed in the meantime.
            }
            catch (ControlException e) when (e.Status is StatusCodes.Status400BadRequest or StatusCodes.Status404NotFound)
            {
                // Same as above, for a network of the cluster.
            }
        }

        catalog.Pruned();
        await context.WriteJsonAsync(new NetworksPruned(removed.Count > 0 ? removed : null), NetworkJson.Default.NetworksPruned);
    }

    /// <summary>
    /// Lists the node's own networks and, on a manager, those of the cluster. Only workers list the local instances of
    /// cluster networks, because a manager has the complete and current list.
    /// </summary>
    private static List<NetworkResource> ListAll(INetworkCatalog catalog, StoreView? view) =>
        view is null
            ? [.. catalog.List()]
            :
            [
                .. catalog.List().Where(one => one.Scope != ClusterScope),
                .. view.Networks.OrderBy(one => one.Meta.CreatedAt).Select(network => ClusterNetworkWriter.Write(view, network)),
            ];

    private static NetworkResource Find(List<NetworkResource> all, string input)
    {
        if (all.Find(one => one.Id == input) is { } exact)
        {
            return exact;
        }

        var named = all.Where(one => one.Name == input).ToList();
        var matches = named.Count > 0 ? named : [.. all.Where(one => one.Id.StartsWith(input, StringComparison.Ordinal))];
        return matches.Count switch
        {
            1 => matches[0],
            0 => throw EngineException.NotFound($"network {input} not found"),
            var many => throw EngineException.BadRequest(
                $"network {input} is ambiguous ({many} matches found {(named.Count > 0 ? "on name" : "based on ID prefix")})"
            ),
        };
    }

    private static bool IsPredefined(NetworkResource network) => Predefined.Contains(network.Name);

    private static bool IsUnused(StoreView? view, NetworkResource network) =>
        view?.Networks.Find(network.Id) is { } one
            ? ClusterNetworks.IsUnused(view, one)
            : network.Containers.Count == 0 && !IsPredefined(network);
}
