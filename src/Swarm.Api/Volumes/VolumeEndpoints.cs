using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Images;

namespace Swarm.Api.Volumes;

/// <summary>The /volumes endpoints.</summary>
internal static class VolumeEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine)
    {
        routes.MapGet("/volumes", context => ListAsync(context, engine));
        routes.MapPost("/volumes/create", context => CreateAsync(context, engine));
        routes.MapPost("/volumes/prune", context => PruneAsync(context, engine));
        routes.MapGet("/volumes/{name}", context => InspectAsync(context, engine));
        routes.MapDelete("/volumes/{name}", context => RemoveAsync(context, engine));
        routes.MapPut("/volumes/{name}", _ =>
            throw EngineException.NotImplemented("cluster volumes are not supported; other volumes cannot be updated")
        );
        VolumeArchiveEndpoints.Map(routes, engine);
    }

    private static Task ListAsync(HttpContext context, ContainerEngine engine)
    {
        var filters = Filters.Read(context, "name", "label", "driver", "dangling");
        var dangling = filters.Bool("dangling");
        var volumes = engine.Volumes.All.Where(v =>
            filters.Pattern("name", v.Name)
            && filters.ExactLabels("label", v.Labels)
            && filters.Exact("driver", "local")
            && (dangling is null || dangling == !engine.VolumeUsers.Of(v.Name).Any())
        );
        return context.WriteJsonAsync(new VolumeList([.. volumes.Select(engine.Volumes.View)], null), EngineJson.Default.VolumeList);
    }

    private static Task InspectAsync(HttpContext context, ContainerEngine engine)
    {
        var volume = engine.Volumes.Get(context.RouteString("name"));
        var (id, generation) = VolumeStore.DataOf(volume);
        context.Response.Headers[Wire.SwarmHeaders.Data] = $"{id} {generation}";
        return context.WriteJsonAsync(engine.Volumes.View(volume), EngineJson.Default.VolumeView);
    }

    private static async Task CreateAsync(HttpContext context, ContainerEngine engine)
    {
        var request = await context.ReadJsonAsync(EngineJson.Default.VolumeCreateRequest) ?? new VolumeCreateRequest();
        var volume = engine.Volumes.Create(request, anonymous: false);
        await context.WriteJsonAsync(engine.Volumes.View(volume), EngineJson.Default.VolumeView, StatusCodes.Status201Created);
    }

    private static Task RemoveAsync(HttpContext context, ContainerEngine engine)
    {
        engine.VolumeUsers.Remove(context.RouteString("name"), context.QueryBool("force"));
        return context.SendEmptyAsync();
    }

    private static Task PruneAsync(HttpContext context, ContainerEngine engine)
    {
        var filters = Filters.Read(context, "label", "label!", "all");

        // Before API 1.42, pruning included named volumes.
        var all = filters.Bool("all") ?? context.ApiVersion() < new ApiVersion(1, 42);
        var (removed, freed) = engine.VolumeUsers.Prune(v =>
            (all || v.Anonymous)
            && filters.ExactLabels("label", v.Labels)
            && filters.WithoutLabels("label!", v.Labels)
            && !IsProjectData(engine, v)
        );
        return context.WriteJsonAsync(new VolumesPruned(removed, freed), EngineJson.Default.VolumesPruned);
    }

    /// <summary>Under Compose, such data is a directory of the project, which no prune touches.</summary>
    private static bool IsProjectData(ContainerEngine engine, VolumeRecord volume) =>
        volume.Labels.ContainsKey(Model.ProjectLabels.Path) && !new SentFiles(engine.Volumes.DataPath(volume.Name)).IsEmpty;
}
