using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Images;
using Swarm.Builder;
using Swarm.Engine.Containers;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Daemon;

/// <summary>GET /system/df: disk usage of images, containers, volumes, the build cache and the registry.</summary>
public static class DiskUsageEndpoint
{
    private static readonly string[] Types = ["container", "image", "volume", "build-cache"];

    public static void Map(
        IEndpointRouteBuilder routes,
        ContainerEngine engine,
        ImageStore images,
        BuildCache cache,
        Func<long> registrySize
    ) => routes.MapGet("/system/df", context => HandleAsync(context, engine, images, cache, registrySize));

    private static async Task HandleAsync(
        HttpContext context,
        ContainerEngine engine,
        ImageStore images,
        BuildCache cache,
        Func<long> registrySize
    )
    {
        var types = context.QueryStrings("type");
        if (types.FirstOrDefault(t => !Types.Contains(t)) is { } unknown)
        {
            throw EngineException.BadRequest($"unknown object type: {unknown}");
        }

        // This walks directory trees, which can take long, so it runs on a thread of the pool.
        var version = context.ApiVersion();
        var usage = await Task.Run(
            () =>
                Measure(engine, images, cache, type => types.Count == 0 || types.Contains(type), version) with
                {
                    RegistrySize = types.Count == 0 ? registrySize() : 0,
                },
            context.RequestAborted
        );
        await context.WriteJsonAsync(usage, DiskUsageJson.Default.DiskUsage);
    }

    private static DiskUsage Measure(
        ContainerEngine engine,
        ImageStore images,
        BuildCache cache,
        Func<string, bool> wants,
        ApiVersion version
    )
    {
        var records = wants("image") || wants("build-cache") ? cache.List() : [];
        return new DiskUsage
        {
            LayersSize = wants("image") ? cache.SizeOfImagesBeside(records) : 0,
            Images = wants("image") ? Summaries(engine, images, version) : null,
            Containers = wants("container") ? engine.Summaries(_ => true, int.MaxValue, size: true) : null,
            Volumes = wants("volume") ? [.. engine.Volumes.All.Select(engine.VolumeUsers.Measure)] : null,
            BuildCache = wants("build-cache") ? [.. records.Select(ToWire)] : null,
        };
    }

    /// <summary>The sizes include the blobs of the layers, as they do in Docker with containerd's image store.</summary>
    private static List<ImageSummary> Summaries(ContainerEngine engine, ImageStore images, ApiVersion version)
    {
        var users = engine.Containers.CountBy(container => container.Record.ImageId).ToDictionary();
        var summaries =
            from one in images.Space.List()
            let image = one.Image
            select new ImageSummary
            {
                Id = image.Id,
                ParentId = image.Parent,
                RepoTags = image.RepoTags,
                RepoDigests = image.RepoDigests,
                Created = image.Created?.ToUnixTimeSeconds() ?? 0,
                Size = one.Size,
                SharedSize = one.Shared,
                Labels = image.Config.Labels,
                Containers = users.GetValueOrDefault(image.Id),
            };
        return [.. summaries.Select(image => LegacyImageClients.Adapt(image, version))];
    }

    private static BuildCacheRecord ToWire(Builder.BuildCacheRecord record) =>
        new()
        {
            ID = record.Id,
            Type = record.Type,
            Description = record.Description,
            InUse = record.InUse,
            Shared = record.IsShared,
            Size = record.Size,
            CreatedAt = record.Created,
            LastUsedAt = record.Used,
            UsageCount = 1,
        };
}
