using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Images;
using Swarm.Engine;
using Swarm.Engine.Containers;
using Swarm.Engine.Images;

namespace Swarm.Api.Daemon;

/// <summary>GET /system/df: disk usage of images, containers and volumes.</summary>
public static class DiskUsageEndpoint
{
    private static readonly string[] Types = ["container", "image", "volume", "build-cache"];

    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine, ImageStore images) =>
        routes.MapGet("/system/df", context => HandleAsync(context, engine, images));

    private static async Task HandleAsync(HttpContext context, ContainerEngine engine, ImageStore images)
    {
        var types = context.QueryStrings("type");
        if (types.FirstOrDefault(t => !Types.Contains(t)) is { } unknown)
        {
            throw EngineException.BadRequest($"unknown object type: {unknown}");
        }

        // This walks directory trees, which can take long, so it runs on a thread of the pool.
        var version = context.ApiVersion();
        var usage = await Task.Run(
            () => Measure(engine, images, type => types.Count == 0 || types.Contains(type), version),
            context.RequestAborted
        );
        await context.WriteJsonAsync(usage, DiskUsageJson.Default.DiskUsage);
    }

    private static DiskUsage Measure(ContainerEngine engine, ImageStore images, Func<string, bool> wants, ApiVersion version)
    {
        var all = images.List().Where(image => !image.IsBuildStep);
        var users = engine.Containers.GroupBy(c => c.Record.ImageId).ToDictionary(g => g.Key, g => (long)g.Count());
        return new DiskUsage
        {
            LayersSize = wants("image") ? images.LayersSize : 0,
            Images = !wants("image")
                ? null
                :
                [
                    .. all.Select(image => new ImageSummary
                        {
                            Id = image.Id,
                            ParentId = image.Parent,
                            RepoTags = image.RepoTags,
                            RepoDigests = image.RepoDigests,
                            Created = image.Created?.ToUnixTimeSeconds() ?? 0,
                            Size = image.Size,
                            SharedSize = images.SharedSize(image.Id),
                            Labels = image.Config.Labels,
                            Containers = users.GetValueOrDefault(image.Id),
                        })
                        .Select(image => LegacyImageClients.Adapt(image, version)),
                ],
            Containers = !wants("container") ? null : engine.Summaries(_ => true, int.MaxValue, size: true),
            Volumes = !wants("volume") ? null : [.. engine.Volumes.All.Select(engine.VolumeUsers.Measure)],
            BuildCache = !wants("build-cache") ? null : [],
        };
    }
}
