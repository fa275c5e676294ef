using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>A progress record of a push. <see cref="Tag"/> is set when a tag is complete.</summary>
public sealed record PushProgress(string Status, string Id = "", long Current = 0, long Total = 0, PushedTag? Tag = null);

/// <param name="Size">Size of the manifest in bytes.</param>
public sealed record PushedTag(string Tag, string Digest, int Size);

/// <summary>
/// Pushes images and indexes: mounts missing layers from other repositories of the registry or uploads them, then uploads the
/// configurations and the manifests. Uncompressed layers are compressed deterministically. A manifest whose layers are
/// already compressed keeps its digest.
/// </summary>
/// <param name="content">Holds the leases of the push.</param>
internal sealed class ImagePush(
    ImageStore store,
    ImageExport content,
    ImageReference reference,
    string? auth,
    Action<PushProgress>? progress
)
{
    private const int ShortId = 12;
    private const int MinReportBytes = 256 * 1024;
    private const int ReportsPerLayer = 100;

    /// <summary>Size in bytes from which a new layer is sent while it is compressed.</summary>
    internal const int MinStreamedSize = 8 << 20;

    private readonly Lock _reporting = new();

    /// <summary>Pushes what the reference names on this node.</summary>
    /// <param name="platform">The only platform to push; <c>null</c> for all.</param>
    /// <exception cref="EngineException">Status and text are those of Docker.</exception>
    public async Task RunAsync(bool allTags, ImagePlatform? platform, CancellationToken cancellation)
    {
        Report(new PushProgress($"The push refers to repository [{reference.Name}]"));
        var tags = Tags(allTags).ConvertAll(tag => (tag.Name, tag.Root, Part: platform is null ? tag.Root : Select(tag, platform)));
        foreach (var (name, root, part) in tags)
        {
            // The digest of one image is not a name of its index.
            var isWhole = part.Digest == root.Digest;
            var pushed = await PushAsync(name, part, isLocal: isWhole, cancellation);
            if (!isWhole)
            {
                store.Publish("push", name.Familiar, name.FamiliarName);
            }

            Report(
                new PushProgress(
                    $"{name.Tag}: digest: {pushed.Digest} size: {pushed.Size}",
                    Tag: new PushedTag(name.Tag!, pushed.Digest, (int)pushed.Size)
                )
            );
        }
    }

    /// <inheritdoc cref="ImageExport.PushAsync"/>
    public Task<Descriptor> RunAsync(Descriptor root, bool isLocal, CancellationToken cancellation) =>
        PushAsync(reference, root, isLocal, cancellation);

    private List<(ImageReference Name, Descriptor Root)> Tags(bool allTags)
    {
        var state = store.State;
        var names = state
            .References.Keys.Select(ImageReference.Parse)
            .Where(name => name.Name == reference.Name && name.Tag is not null)
            .ToList();
        if (names.Count == 0)
        {
            throw EngineException.NotFound($"An image does not exist locally with the tag: {reference.FamiliarName}");
        }

        if (!allTags)
        {
            var wanted = reference.WithDefaultTag();
            names = names.Where(name => name.Canonical == wanted.Canonical).ToList();
            if (names.Count == 0)
            {
                throw EngineException.NotFound($"tag does not exist: {wanted.Familiar}");
            }
        }

        return names.ConvertAll(name =>
        {
            var index = state.FindIndex(name.Canonical);
            content.Lease(index?.Blobs ?? []);
            return (name, index?.Root ?? content.AddImage(state.References[name.Canonical].ToString()));
        });
    }

    /// <summary>Returns the manifest of a tag for exactly this platform.</summary>
    /// <exception cref="EngineException">404: there is none.</exception>
    private Descriptor Select((ImageReference Name, Descriptor Root) tag, ImagePlatform platform)
    {
        var manifests = MediaTypes.IsIndex(tag.Root.MediaType)
            ? StoredIndex.Read(store.Blobs, Digest.Parse(tag.Root.Digest)).Members.Keys
            : [tag.Root.Digest];
        var match = manifests
            .Select(manifest => StoredImage.Read(store.Blobs, Digest.Parse(manifest)))
            .FirstOrDefault(image => platform.IsSame(ImagePlatform.Of(image.Document)))
            ?? throw EngineException.NotFound(
                $"image with reference {tag.Name.Familiar} was found but does not provide the specified platform ({platform})"
            );
        return ManifestTree.Describe(store.Blobs, match.ManifestDigest);
    }

    /// <summary>Pushes an image or an index. Returns the descriptor of what the registry has.</summary>
    /// <param name="isLocal">Records the digest as a name of the local image.</param>
    private async Task<Descriptor> PushAsync(ImageReference name, Descriptor root, bool isLocal, CancellationToken cancellation)
    {
        var index = MediaTypes.IsIndex(root.MediaType) ? StoredIndex.Read(store.Blobs, Digest.Parse(root.Digest)) : null;
        var images = (index?.Members.Keys ?? [root.Digest])
            .Select(manifest => StoredImage.Read(store.Blobs, Digest.Parse(manifest)))
            .ToList();
        var mountCandidates = MountCandidates(images);
        try
        {
            var repository = store.Registry.Writable(name.Host, name.Path, RegistryAuth.Parse(auth), mountCandidates);
            await repository.PingAsync(cancellation);
            var layers = await SendLayersAsync(repository, images, mountCandidates, cancellation);
            var pushed = await new LayerReplacement(store.Blobs, content, image =>
                Task.FromResult(image.Document.DiffIds.Select(diffId => layers[diffId]).ToList())
            ).RunAsync(root);
            await SendManifestsAsync(repository, pushed, name.Tag, cancellation);
            if (isLocal)
            {
                store.AddPushed(index?.Primary ?? images[0].Id, name, Digest.Parse(pushed.Digest), index?.Digest);
                store.Publish("push", name.Familiar, name.FamiliarName);
            }

            return pushed;
        }
        catch (RegistryException e)
        {
            throw Explain(e);
        }
    }

    /// <summary>Uploads each layer once. Returns the layers that the registry has, by diff ID.</summary>
    private async Task<Dictionary<Digest, Descriptor>> SendLayersAsync(
        RegistryRepository repository,
        List<StoredImage> images,
        IReadOnlyList<string> mountCandidates,
        CancellationToken cancellation
    )
    {
        var layers = images.SelectMany(image => image.Manifest.Layers!.Zip(image.Document.DiffIds)).ToList();
        foreach (var (_, diffId) in layers)
        {
            Report(new PushProgress("Preparing", diffId.Hex[..ShortId]));
        }

        var work = new Dictionary<Digest, Task<Descriptor>>();
        using var slots = new SemaphoreSlim(store.Registry.Options.ConcurrentUploads);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        foreach (var (layer, diffId) in layers.DistinctBy(pair => pair.Second))
        {
            work.Add(diffId, LayerAsync(repository, layer, diffId, mountCandidates, slots, stop));
        }

        await WaitAllAsync(work.Values, stop);
        return work.Keys.Zip(await Task.WhenAll(work.Values)).ToDictionary();
    }

    /// <summary>Waits for all layers. The first failure cancels the others and is rethrown.</summary>
    private static async Task WaitAllAsync(IReadOnlyCollection<Task<Descriptor>> work, CancellationTokenSource stop)
    {
        try
        {
            await foreach (var done in Task.WhenEach(work))
            {
                await done;
            }
        }
        finally
        {
            await stop.CancelAsync();
            foreach (var task in work)
            {
                await ((Task)task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Uploads the manifests of an index or the one of an image, after the blobs that are not layers of an image.</summary>
    private async Task SendManifestsAsync(RegistryRepository repository, Descriptor root, string? tag, CancellationToken cancellation)
    {
        var entries = ManifestTree.Read(store.Blobs, root).Manifests;
        foreach (var entry in entries ?? [root])
        {
            var manifest = ManifestTree.Read(store.Blobs, entry);
            var statements = Attestation.IsAttestation(entry) ? manifest.Layers! : [];
            foreach (var blob in statements.Append(manifest.Config!).Select(blob => Digest.Parse(blob.Digest)))
            {
                if (!await repository.HasBlobAsync(blob, cancellation))
                {
                    await repository.UploadBlobAsync(blob, [], () => store.Blobs.OpenRead(blob), null, cancellation);
                }
            }

            if (entries is not null)
            {
                await PutAsync(entry.Digest, entry);
            }
        }

        await PutAsync(tag ?? root.Digest, root);

        Task PutAsync(string name, Descriptor manifest) =>
            repository.PutManifestAsync(
                name,
                store.Blobs.Read(Digest.Parse(manifest.Digest), Manifest.MaxSize),
                manifest.MediaType,
                cancellation
            );
    }

    private async Task<Descriptor> LayerAsync(
        RegistryRepository repository,
        Descriptor layer,
        Digest diffId,
        IReadOnlyList<string> mountCandidates,
        SemaphoreSlim slots,
        CancellationTokenSource stop
    )
    {
        var id = diffId.Hex[..ShortId];
        await Task.Yield();
        if (!slots.Wait(0, CancellationToken.None))
        {
            Report(new PushProgress("Waiting", id));
            await slots.WaitAsync(stop.Token);
        }

        try
        {
            if (store.CompressedLayers.TryGetValue(diffId, out var known) && await ExistsAsync(known))
            {
                return known;
            }

            if (
                known is null
                && IsLargeAndNew(layer, diffId)
                && await LayerCompression.TryStreamAsync(store, diffId, repository, Pushing(id, layer.Size), stop.Token) is { } streamed
            )
            {
                Report(new PushProgress("Pushed", id));
                return streamed;
            }

            var sent = await LayerCompression.CompressAsync(store, layer, diffId, content.Lease, stop.Token);
            if (await ExistsAsync(sent))
            {
                return sent;
            }

            var digest = Digest.Parse(sent.Digest);
            var from = await repository.UploadBlobAsync(
                digest,
                mountCandidates,
                () => store.Blobs.OpenRead(digest),
                Pushing(id, sent.Size),
                stop.Token
            );
            Report(new PushProgress(from is null ? "Pushed" : $"Mounted from {from}", id));
            return sent;
        }
        finally
        {
            slots.Release();
        }

        async Task<bool> ExistsAsync(Descriptor blob)
        {
            var exists = await repository.HasBlobAsync(Digest.Parse(blob.Digest), stop.Token);
            if (exists)
            {
                Report(new PushProgress("Layer already exists", id));
            }

            return exists;
        }
    }

    /// <summary>Returns whether a layer is worth streaming: it is large and uncompressed, and no image of the registry has it.</summary>
    private bool IsLargeAndNew(Descriptor layer, Digest diffId) =>
        layer.Size >= MinStreamedSize && Digest.Parse(layer.Digest) == diffId && !RepositoriesWith([diffId]).Any();

    /// <summary>Returns other repositories of the same registry that probably have some of the layers.</summary>
    private List<string> MountCandidates(IEnumerable<StoredImage> images)
    {
        const int maxRepositories = 4;
        var repositories = RepositoriesWith([.. images.SelectMany(image => image.Document.DiffIds)]);
        return [.. repositories.Where(path => path != reference.Path).Distinct().Take(maxRepositories)];
    }

    /// <summary>Returns the repositories of the registry that this node has pushed one of the layers to, or pulled it from.</summary>
    private IEnumerable<string> RepositoriesWith(HashSet<Digest> layers)
    {
        var state = store.State;
        return state
            .References.Select(pair => (Name: ImageReference.Parse(pair.Key), Image: state.Images.GetValueOrDefault(pair.Value)))
            .Where(pair =>
                pair.Name.HasDigest && pair.Name.Host == reference.Host && pair.Image?.Document.DiffIds.Any(layers.Contains) == true
            )
            .Select(pair => pair.Name.Path);
    }

    /// <summary>Returns a receiver for the bytes of a layer that have been sent.</summary>
    private Action<long> Pushing(string id, long total)
    {
        var next = 0L;
        return bytes =>
        {
            if (bytes >= next)
            {
                next = bytes + Math.Max(total / ReportsPerLayer, MinReportBytes);
                Report(new PushProgress("Pushing", id, bytes, total));
            }
        };
    }

    private void Report(PushProgress step)
    {
        lock (_reporting)
        {
            progress?.Invoke(step);
        }
    }

    private static EngineException Explain(RegistryException e) =>
        e.Fault switch
        {
            RegistryFault.Denied => new EngineException(403, $"{e.Message}", e),
            RegistryFault.Unauthorized => new EngineException(401, e.Message, e),
            _ => new EngineException(500, e.Message, e),
        };
}
