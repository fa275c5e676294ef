using Swarm.BuildKit.Caches;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// Opens the sources of `--cache-from`. A source that fails is shown as a failed line and the build goes on, because the first
/// build of a project finds no cache.
/// </summary>
internal sealed class CacheImports(ImageStore images, BuildProgress progress, ClientSession client)
{
    private const int MaxSources = 32;

    /// <exception cref="EngineException">400: there are too many sources.</exception>
    public async Task<IReadOnlyList<CacheImport>> OpenAsync(IReadOnlyList<CacheEntry> sources, CancellationToken cancellation)
    {
        if (sources.Count > MaxSources)
        {
            throw EngineException.BadRequest($"the build has {sources.Count} cache sources; the limit is {MaxSources}");
        }

        var opened = await Task.WhenAll(sources.Distinct().Select(source => OpenAsync(source, cancellation)));
        return [.. opened.SelectMany(imports => imports)];
    }

    private async Task<List<CacheImport>> OpenAsync(CacheEntry source, CancellationToken cancellation)
    {
        var name = source.Attrs.GetValueOrDefault(source.Type == "local" ? "src" : "ref", source.Type);
        var imports = new List<CacheImport>();
        await TryAsync($"importing cache manifest from {name}", async () =>
        {
            switch (source.Type)
            {
                case "registry":
                    await AddRegistryAsync(ImageReference.Parse(name).WithDefaultTag(), imports, cancellation);
                    break;
                case "local":
                    var folder = new ClientStore(client, ClientStore.IdOfCache(name));
                    var root = Digest.Parse(source.Attrs.GetValueOrDefault("digest", ""));
                    imports.Add(await CacheImport.OfBlobsAsync(images, root, folder.ReadAsync, cancellation));
                    break;
                default:
                    throw EngineException.NotImplemented($"unsupported cache type \"{source.Type}\": use registry or local");
            }
        });
        foreach (var import in imports)
        {
            import.Failed = failure => TryAsync($"importing cached layer from {name}", () => Task.FromException(failure));
        }

        return imports;
    }

    /// <summary>Adds the local image of the name, and the registry's unless the name only looks like one of Docker Hub.</summary>
    private async Task AddRegistryAsync(ImageReference name, List<CacheImport> imports, CancellationToken cancellation)
    {
        if (CacheImport.OfLocal(images, name) is { } local)
        {
            imports.Add(local);
            if (name.Host == RegistryClient.DockerHub && images.Sharing.Find(name.Canonical) is { IsFromRegistry: false })
            {
                return;
            }
        }

        imports.Add(await CacheImport.OfRegistryAsync(images, name, await client.RegistryAuthAsync(name.Host, cancellation), cancellation));
    }

    private Task TryAsync(string title, Func<Task> work) => progress.TryAsync(title, _ => work());
}
