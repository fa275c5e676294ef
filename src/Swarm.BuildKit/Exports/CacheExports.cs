using System.Text.Json;
using Swarm.BuildKit.Caches;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.Exports;

/// <summary>
/// Exports the build cache. The history of an image identifies each of its steps, so a cache is an ordinary OCI index of the
/// stages' last images, and every image is its own inline cache.
/// </summary>
public sealed class CacheExports(ExportContext context)
{
    /// <summary>The descriptor of a local cache, which the client writes to the folder's index.json.</summary>
    public const string ManifestKey = "cache.manifest";

    /// <summary>The built-in registry accepts no larger index, because its records must fit into one transaction.</summary>
    private const int MaxImages = 250;

    public async Task WriteAsync(IReadOnlyList<CacheRequest> caches, CancellationToken cancellation)
    {
        // The response has room for one descriptor, so all folders get the same cache.
        var hasAllStages = caches.Any(cache => cache is { Type: "local", HasAllStages: true });
        foreach (var cache in caches.Where(cache => cache.Type != "inline"))
        {
            var title =
                cache.Type == "local" ? $"exporting cache to client directory {cache.Target}" : $"exporting cache to {cache.Target}";
            await (cache.IgnoresErrors ? context.Progress.TryAsync(title, WriteAsync) : context.Progress.ShowAsync(title, WriteAsync));

            Task<Descriptor> WriteAsync(Action<string, long> report) =>
                cache.Type == "local"
                    ? SendAsync(Index(hasAllStages), cache.Target, report, cancellation)
                    : PushAsync(Index(cache.HasAllStages), ImageReference.Parse(cache.Target).WithDefaultTag(), report, cancellation);
        }
    }

    private Descriptor Index(bool hasAllStages)
    {
        var images = context.Outcome.Images;
        var stages = hasAllStages ? images.SelectMany(image => image.Stages) : [];
        var ids = images.Select(image => image.Id).Concat(stages).Distinct().Take(MaxImages);
        return context.Content.AddIndex(ids.Select(id => context.Content.AddImage(id)));
    }

    private async Task<Descriptor> PushAsync(
        Descriptor index,
        ImageReference name,
        Action<string, long> report,
        CancellationToken cancellation
    )
    {
        var login = await (await context.Client()).RegistryAuthAsync(name.Host, cancellation);
        return await context.Content.PushAsync(index, name, isLocal: false, login, PushedBytes.Into(report), cancellation);
    }

    private async Task<Descriptor> SendAsync(Descriptor index, string folder, Action<string, long> report, CancellationToken cancellation)
    {
        var compressed = await context.Content.CompressAsync(index, cancellation);
        var store = new ClientStore(await context.Client(), ClientStore.IdOfCache(folder));
        await store.WriteAsync(context.Content, compressed, bytes => report("sending blobs", bytes), cancellation);
        context.Response[ManifestKey] = JsonSerializer.Serialize(compressed, BuildKitJson.Default.Descriptor);
        return compressed;
    }
}
