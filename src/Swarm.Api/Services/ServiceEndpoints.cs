using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Features.Volumes.Moves;

namespace Swarm.Api.Services;

/// <summary>The /services endpoints.</summary>
internal static class ServiceEndpoints
{
    private static readonly JsonCache<Model.Service, Service> Listed = new(SwarmJson.Default.Service);

    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access, INetworkCatalog networks)
    {
        routes.MapGet("/services", context => ListAsync(context, access));
        routes.MapPost("/services/create", context => CreateAsync(context, access, networks));
        routes.MapGet("/services/{id}", context => InspectAsync(context, access));
        routes.MapDelete("/services/{id}", context => RemoveAsync(context, access));
        routes.MapPost("/services/{id}/update", context => UpdateAsync(context, access, networks));
        ClusterImageEndpoints.Map(routes, access);
        RebalanceEndpoint.Map(routes, access);
        RevisionEndpoints.Map(routes, access);
        WhyEndpoint.Map(routes, access);
        Volumes.ClusterVolumeEndpoints.Map(routes, access);
        Volumes.InventoryEndpoints.Map(routes, access);
        CronEndpoints.Map(routes, access);
        AutoUpdateEndpoints.Map(routes, access);
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var filters = Filters.Read(context, "id", "label", "mode", "name", "runtime");
        var withStatus = context.QueryParsedBool("status");
        var view = await access.ReadAsync(context.RequestAborted);
        var found = Candidates(view, filters).Where(one => !one.PendingDelete && Matches(one, filters));
        if (!withStatus)
        {
            await Listed.WriteListAsync(context, found, service => ServiceWriter.Write(view, service));
            return;
        }

        var services = found.Select(one =>
            ServiceWriter.Write(view, one, status: ServiceStatuses.Count(view, one) with { Problem = access.TroubleOf(view, one) })
        );
        await context.WriteJsonAsync<IReadOnlyList<Service>>([.. services], SwarmJson.Default.IReadOnlyListService);
    }

    /// <summary>Uses an index for whole ids, and for the label of a stack.</summary>
    private static IEnumerable<Model.Service> Candidates(Store.StoreView view, Filters filters)
    {
        var byId = filters["id"].Distinct().Order(StringComparer.Ordinal).Select(view.Services.Find).ToList();
        if (byId.Count > 0 && !byId.Contains(null))
        {
            return byId.OfType<Model.Service>();
        }

        var label = filters["label"].Select(text => text.Split('=', 2)).FirstOrDefault(parts => parts is [Model.StackName.Label, [_, ..]]);
        return label is null ? view.Services : view.ServicesOfStack(label[1]);
    }

    private static bool Matches(Model.Service service, Filters filters) =>
        filters.Prefix("id", service.Id)
        && filters.Prefix("name", service.Spec.Annotations.Name)
        && filters.Labels("label", service.Spec.Annotations.Labels)
        && filters.Exact("runtime", "container")
        && filters.Exact(
            "mode",
            service.Spec.Mode switch
            {
                Model.ServiceMode.Global => "global",
                Model.ServiceMode.ReplicatedJob => "replicated-job",
                Model.ServiceMode.GlobalJob => "global-job",
                _ => "replicated",
            }
        );

    private static async Task CreateAsync(HttpContext context, ManagerAccess access, INetworkCatalog networks)
    {
        var created = await new ServiceRequests(context, access, networks).CreateAsync(await ReadAsync(context));
        await context.WriteJsonAsync(created, SwarmJson.Default.ServiceCreateResponse, StatusCodes.Status201Created);
    }

    private static async Task<ServiceSpec> ReadAsync(HttpContext context)
    {
        var spec = await context.ReadJsonAsync(SwarmJson.Default.ServiceSpec) ?? new ServiceSpec();
        var details = context.Features.Get<RequestDetails>();
        details?.Add("image", spec.TaskTemplate?.ContainerSpec?.Image);
        details?.Add("replicas", $"{spec.Mode?.Replicated?.Replicas}");
        return LegacyServiceClients.Adapt(spec, context.ApiVersion());
    }

    /// <summary>Adds the digest of the image and the credentials for it. The warnings are <c>null</c> if there are none.</summary>
    internal static async Task<(Model.ServiceSpec, string[]?)> CompleteAsync(
        Model.ServiceSpec asked,
        Model.ServiceSpec? before,
        string? auth,
        ManagerAccess access,
        CancellationToken cancellation
    )
    {
        var (pinned, ofTag) = await access.PinAndWarnAsync(asked, before, cancellation);

        // The managers store an image whose digest they have added.
        var image = pinned.Task.Container.Image;
        var notKept = image == asked.Task.Container.Image ? null : await access.KeepImageAsync(image, cancellation);
        var (spec, warning) = await access.PrepareAsync(
            string.IsNullOrEmpty(auth) ? pinned : UpdateRules.WithCredentials(pinned, auth),
            before,
            cancellation
        );
        var moved = await MovedTagAsync(spec, before, access, cancellation);
        string[] warnings =
        [
            .. WarningsOf(access.Store.View, spec, before).Prepend(warning).Append(moved).Append(ofTag).Append(notKept).OfType<string>(),
        ];
        return (spec, warnings.Length > 0 ? warnings : null);
    }

    /// <summary>On Docker, a forced update runs an image that was built again. Here it keeps the digest, and says so.</summary>
    private static async Task<string?> MovedTagAsync(
        Model.ServiceSpec spec,
        Model.ServiceSpec? before,
        ManagerAccess access,
        CancellationToken cancellation
    )
    {
        var container = spec.Task.Container;
        if (
            before?.Task.Container.Image != container.Image
            || before.Task.ForceUpdate == spec.Task.ForceUpdate
            || container.Image.Split('@') is not [var tag, var digest]
        )
        {
            return null;
        }

        var latest = await (access.Images?.ImageOfAsync(tag, cancellation) ?? Task.FromResult(""));
        return latest.Split('@') is [_, var other] && other != digest
            ? $"the service keeps its image, although {tag} now names another: --image {tag} takes that"
            : null;
    }

    internal static IEnumerable<string> WarningsOf(Store.StoreView view, Model.ServiceSpec spec, Model.ServiceSpec? before) =>
        LabelFeatures
            .Warnings(spec, before)
            .OfType<string>()
            .Concat(before is null ? Inheritance.Notices(view, spec) : LastTasks.Notices(view, spec))
            .Concat(GuardedPorts.Notices(view.Nodes, spec, before))
            .Concat(DataRisks.Of(view, spec).Select(risk => risk.Printable()).Select(risk => $"{risk.Message}: {risk.Remedy}"));

    private static async Task InspectAsync(HttpContext context, ManagerAccess access)
    {
        var defaults = context.QueryParsedBool("insertDefaults");
        var view = await access.ReadAsync(context.RequestAborted);
        var service = view.Service(context.RouteString("id"));
        string[]? nodes = service.Spec.Mode is Model.ServiceMode.Global or Model.ServiceMode.GlobalJob
            ? [.. StoredFacts.NodesFor(view, service).Select(node => node.Id)]
            : null;
        await context.WriteJsonAsync(
            ServiceWriter.Write(view, service, defaults) with
            {
                EligibleNodes = nodes,
            },
            SwarmJson.Default.Service
        );
    }

    private static async Task RemoveAsync(HttpContext context, ManagerAccess access)
    {
        await access.Services.RemoveAsync(context.RouteString("id"), context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task UpdateAsync(HttpContext context, ManagerAccess access, INetworkCatalog networks)
    {
        var spec = await ReadAsync(context);
        var id = context.RouteString("id");
        var version = context.QueryVersion("service");
        if (context.QueryString("registryAuthFrom") is not ("" or "spec" or "previous-spec"))
        {
            throw EngineException.BadRequest("unsupported registryAuthFrom value");
        }

        var fromPrevious = context.QueryString("registryAuthFrom") == "previous-spec";
        var warnings = context.QueryString("rollback") switch
        {
            "" or "none" => await new ServiceRequests(context, access, networks).UpdateAsync(id, version, spec, fromPrevious),
            "previous" => await RevisionEndpoints.ReturnToPreviousAsync(
                access,
                id,
                version,
                context.QueryParsedBool("lastChange"),
                context.RequestAborted
            ),
            var other => throw EngineException.BadRequest($"unrecognized rollback option {other}"),
        };
        await context.WriteJsonAsync(new ServiceUpdateResponse { Warnings = warnings }, SwarmJson.Default.ServiceUpdateResponse);
    }
}
