using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// Images from which a build takes steps: a source of `--cache-from`. The source is an image, or an index of images. Only
/// manifests and configurations are read at first. A layer is fetched when a step matches.
/// </summary>
public sealed class CacheImport
{
    /// <summary>Maximum number of images that are read from one index.</summary>
    public const int MaxImages = 256;

    /// <summary>Maximum bytes of the configurations of a source, which stay in memory during the build.</summary>
    private const int MaxConfigurations = 32 << 20;

    private readonly Func<Descriptor, CancellationToken, Task> _fetch;

    private CacheImport(IReadOnlyList<CachedImage> images, Func<Descriptor, CancellationToken, Task> fetch) =>
        (Images, _fetch) = (images, fetch);

    /// <summary>Receives the reason why a matching step cannot be imported. The build then runs the step.</summary>
    public Func<Exception, Task> Failed { get; set; } = static _ => Task.CompletedTask;

    public IReadOnlyList<CachedImage> Images { get; }

    /// <summary>Returns the images that have a name on this node, or <c>null</c> if the name is unknown.</summary>
    /// <exception cref="InvalidDataException">The configurations are too large.</exception>
    public static CacheImport? OfLocal(ImageStore store, ImageReference name)
    {
        var state = store.State;
        var ids = state.FindIndex(name.Canonical)?.Members.Values ?? (state.FindByName(name) is { } named ? [named.Id] : null);
        if (ids is null)
        {
            return null;
        }

        var images = new List<CachedImage>();
        foreach (var image in ids.Select(id => state.Images.GetValueOrDefault(id)).OfType<StoredImage>().Take(MaxImages))
        {
            Add(images, CachedImage.Parse(store.Blobs.Read(image.Id, ImageConfigDocument.MaxSize), image.Manifest));
        }

        return new CacheImport(images, static (layer, _) => throw new FileNotFoundException($"layer {layer.Digest} has been removed"));
    }

    /// <exception cref="EngineException">The registry cannot be reached, denies access or does not have the name.</exception>
    /// <exception cref="InvalidDataException">The content is not an image or an index of images.</exception>
    public static async Task<CacheImport> OfRegistryAsync(
        ImageStore store,
        ImageReference name,
        string? registryAuth,
        CancellationToken cancellation
    )
    {
        try
        {
            // Mirrors are not asked, because a cache changes with every build.
            var repository = store.Registry.Repository(name.Host, name.Path, RegistryAuth.Parse(registryAuth));
            await repository.PingAsync(cancellation);
            var images = await ReadAsync(
                name.Digest?.ToString() ?? name.Tag!,
                async reference => (await repository.GetManifestAsync(reference, cancellation)).Manifest,
                config => repository.GetSmallBlobAsync(config, ImageConfigDocument.MaxSize, cancellation)
            );
            return new CacheImport(images, (layer, stop) => store.DownloadAsync(repository, layer, null, stop));
        }
        catch (RegistryException e)
        {
            throw PullErrors.Explain(e, name, registryAuth);
        }
    }

    /// <param name="root">Digest of the image's manifest or of the index.</param>
    /// <param name="copy">Copies a blob to a stream. The content is verified here.</param>
    /// <exception cref="InvalidDataException">The content is not an image or an index of images.</exception>
    public static async Task<CacheImport> OfBlobsAsync(
        ImageStore store,
        Digest root,
        Func<Digest, Action<ReadOnlyMemory<byte>>, CancellationToken, Task> copy,
        CancellationToken cancellation
    )
    {
        var images = await ReadAsync(
            root.ToString(),
            async digest => Manifest.Parse(await ReadSmallAsync(Digest.Parse(digest), Manifest.MaxSize)),
            config => ReadSmallAsync(Digest.Parse(config.Digest), ImageConfigDocument.MaxSize)
        );
        return new CacheImport(images, async (layer, stop) =>
        {
            var reserve = store.Layers.CreateReserve("a layer of the build cache");
            reserve.Require(layer.Size);
            using var ingest = store.Blobs.Begin(layer.Size);
            using var output = new IngestStream(ingest, reserve, stop);
            await copy(Digest.Parse(layer.Digest), chunk => output.Write(chunk.Span), stop);
            ingest.Commit(Digest.Parse(layer.Digest));
        });

        async Task<byte[]> ReadSmallAsync(Digest digest, int limit)
        {
            using var content = new MemoryStream();
            await copy(
                digest,
                chunk =>
                    content.Write(
                        content.Length + chunk.Length <= limit
                            ? chunk.Span
                            : throw new InvalidDataException($"blob {digest} exceeds {limit} bytes")
                    ),
                cancellation
            );
            var bytes = content.ToArray();
            return Digest.Of(bytes) == digest ? bytes : throw new InvalidDataException($"blob {digest} does not match its digest");
        }
    }

    /// <summary>Fetches a layer, unless the store has it. The caller has leased it.</summary>
    public Task FetchAsync(BlobStore blobs, Descriptor layer, CancellationToken cancellation) =>
        blobs.Contains(Digest.Parse(layer.Digest)) ? Task.CompletedTask : _fetch(layer, cancellation);

    private static async Task<List<CachedImage>> ReadAsync(
        string root,
        Func<string, Task<Manifest>> readManifest,
        Func<Descriptor, Task<byte[]>> readConfig
    )
    {
        var top = await readManifest(root);
        if ((top.Manifests ?? [top.Config!]).Exists(blob => blob.MediaType == "application/vnd.buildkit.cacheconfig.v0"))
        {
            throw new InvalidDataException("the cache was exported by BuildKit, whose format is not supported: export it again");
        }

        if (top.Manifests is not { } entries)
        {
            return [CachedImage.Parse(await readConfig(top.Config!), top)];
        }

        var images = new List<CachedImage>();
        foreach (
            var entry in entries.Where(entry => MediaTypes.IsManifest(entry.MediaType) && !Attestation.IsAttestation(entry)).Take(MaxImages)
        )
        {
            var manifest = await readManifest(Digest.Parse(entry.Digest).ToString());
            var config = manifest.Config ?? throw new InvalidDataException("invalid manifest: nested index");
            Add(images, CachedImage.Parse(await readConfig(config), manifest));
        }

        return images;
    }

    private static void Add(List<CachedImage> images, CachedImage next)
    {
        images.Add(next);
        if (images.Sum(image => image.Config.Length) > MaxConfigurations)
        {
            throw new InvalidDataException($"the configurations of the cache exceed the limit of {MaxConfigurations} bytes");
        }
    }
}

/// <summary>An image of a cache source. Its layers need not be on this node.</summary>
/// <param name="Config">The content of <paramref name="Document"/>.</param>
public sealed record CachedImage(byte[] Config, ImageConfigDocument Document, IReadOnlyList<Descriptor> Layers)
{
    public IReadOnlyList<Digest> DiffIds { get; } = Document.DiffIds;

    /// <exception cref="InvalidDataException">The configuration is invalid or does not match the manifest.</exception>
    public static CachedImage Parse(byte[] config, Manifest manifest)
    {
        var image = new CachedImage(config, ImageConfigDocument.Parse(config), manifest.Layers ?? []);
        return image.DiffIds.Count == image.Layers.Count
            ? image
            : throw new InvalidDataException("layers from manifest don't match image configuration");
    }
}
