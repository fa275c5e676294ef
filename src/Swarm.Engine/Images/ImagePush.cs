using System.Text;
using Swarm.Engine.Archives;
using Swarm.Engine.Layers;
using Swarm.Registry;

namespace Swarm.Engine.Images;

/// <summary>A progress record of a push. <see cref="Tag"/> is set when a tag is complete.</summary>
public sealed record PushProgress(string Status, string Id = "", long Current = 0, long Total = 0, PushedTag? Tag = null);

/// <param name="Size">Size of the manifest in bytes.</param>
public sealed record PushedTag(string Tag, string Digest, int Size);

/// <summary>
/// Pushes one image: mounts missing layers from other repositories of the registry or uploads them, then uploads the
/// configuration and the manifest. Uncompressed layers are compressed deterministically.
/// </summary>
internal sealed class ImagePush(ImageStore store, ImageReference reference, bool allTags, string? auth, Action<PushProgress>? progress)
{
    private const int ShortId = 12;
    private const int MinReportBytes = 256 * 1024;
    private const int ReportsPerLayer = 100;
    private const long MaxLayerSize = 256L << 30;
    private const int MaxCompressedLayers = 10_000;

    private readonly Lock _reporting = new();
    private readonly List<Digest> _leased = [];

    /// <exception cref="EngineException">Status and text are those of Docker.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Report(new PushProgress($"The push refers to repository [{reference.Name}]"));
        var tags = Tags();
        try
        {
            foreach (var (name, image) in tags)
            {
                await PushAsync(name, image, cancellation);
            }
        }
        catch (RegistryException e)
        {
            throw Explain(e);
        }
        finally
        {
            store.Blobs.Release(_leased);
            store.DeleteUnneeded(_leased);
        }
    }

    private List<(ImageReference Name, StoredImage Image)> Tags()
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

        return names.ConvertAll(name => (name, state.Images[state.References[name.Canonical]]));
    }

    private async Task PushAsync(ImageReference name, StoredImage image, CancellationToken cancellation)
    {
        store.Blobs.Lease(image.Blobs);
        try
        {
            var mountCandidates = MountCandidates(image);
            var repository = store.Registry.Writable(name.Host, name.Path, RegistryAuth.Parse(auth), mountCandidates);
            await repository.PingAsync(cancellation);
            var layers = image.Manifest.Layers!;
            var diffIds = image.Document.DiffIds;
            foreach (var diffId in diffIds)
            {
                Report(new PushProgress("Preparing", diffId.Hex[..ShortId]));
            }

            // Repeated layers are uploaded once.
            var work = new Dictionary<Digest, Task<Descriptor>>();
            using var slots = new SemaphoreSlim(store.Registry.Options.ConcurrentUploads);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            foreach (var (layer, diffId) in layers.Zip(diffIds).DistinctBy(pair => pair.Second))
            {
                work.Add(diffId, LayerAsync(repository, layer, diffId, mountCandidates, slots, stop));
            }

            await WaitAllAsync(work.Values, stop);
            List<Descriptor> sent = [.. await Task.WhenAll(diffIds.Select(diffId => work[diffId]))];
            if (!await repository.HasBlobAsync(image.Id, cancellation))
            {
                await repository.UploadBlobAsync(image.Id, [], () => store.Blobs.OpenRead(image.Id), null, cancellation);
            }

            await FinishAsync(repository, name, image, sent, cancellation);
        }
        finally
        {
            store.Blobs.Release(image.Blobs);
        }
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

    private async Task FinishAsync(
        RegistryRepository repository,
        ImageReference name,
        StoredImage image,
        List<Descriptor> layers,
        CancellationToken cancellation
    )
    {
        // Keep the original manifest of a pulled image, so that its digest does not change. Earlier versions made manifests
        // with mixed types, which are converted.
        var unchanged =
            layers.Select(layer => layer.Digest).SequenceEqual(image.Manifest.Layers!.Select(layer => layer.Digest))
            && !(image.MadeHere && image.Manifest.HasMixedTypes());
        var content = unchanged
            ? store.Blobs.Read(image.ManifestDigest, Manifest.MaxSize)
            : (image.Manifest with { Layers = layers }).ToOci().ToJson();
        var type = unchanged ? image.Manifest.ContentType : MediaTypes.OciManifest;
        await repository.PutManifestAsync(name.Tag!, content, type, cancellation);
        var digest = Digest.Of(content);
        store.AddPushed(image.Id, name, digest);
        store.Publish("push", name.Familiar, name.FamiliarName);
        Report(
            new PushProgress(
                $"{name.Tag}: digest: {digest} size: {content.Length}",
                Tag: new PushedTag(name.Tag!, digest.ToString(), content.Length)
            )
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

            var sent = await CompressedAsync(layer, diffId, stop.Token);
            if (await ExistsAsync(sent))
            {
                return sent;
            }

            var digest = Digest.Parse(sent.Digest);
            var next = 0L;
            var from = await repository.UploadBlobAsync(
                digest,
                mountCandidates,
                () => store.Blobs.OpenRead(digest),
                bytes =>
                {
                    if (bytes >= next)
                    {
                        next = bytes + Math.Max(sent.Size / ReportsPerLayer, MinReportBytes);
                        Report(new PushProgress("Pushing", id, bytes, sent.Size));
                    }
                },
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

    /// <summary>Returns the compressed layer for the registry: gzip or zstd.</summary>
    private async Task<Descriptor> CompressedAsync(Descriptor layer, Digest diffId, CancellationToken cancellation)
    {
        if (Digest.Parse(layer.Digest) != diffId)
        {
            return layer;
        }

        var digest = await Task.Run(() => CompressAsync(diffId, cancellation), cancellation);
        if (store.CompressedLayers.Count >= MaxCompressedLayers)
        {
            store.CompressedLayers.Clear();
        }

        return store.CompressedLayers[diffId] = new Descriptor
        {
            MediaType = MediaTypes.OciLayerGzip,
            Digest = digest.ToString(),
            Size = store.Blobs.SizeOf(digest),
        };
    }

    private async Task<Digest> CompressAsync(Digest diffId, CancellationToken cancellation)
    {
        using var ingest = store.Blobs.Begin(MaxLayerSize);
        using (var target = new IngestStream(ingest, cancellation))
        using (var plain = store.Blobs.OpenRead(diffId))
        {
            await ParallelGzip.CompressAsync(plain, target);
        }

        return ingest.Commit(digest =>
        {
            store.Blobs.Lease([digest]);
            lock (_leased)
            {
                _leased.Add(digest);
            }
        });
    }

    /// <summary>Returns other repositories of the same registry that probably have some of the layers.</summary>
    private List<string> MountCandidates(StoredImage image)
    {
        const int maxRepositories = 4;
        var state = store.State;
        var layers = image.Document.DiffIds.ToHashSet();
        return
        [
            .. state
                .References.Select(pair => (Name: ImageReference.Parse(pair.Key), Image: state.Images.GetValueOrDefault(pair.Value)))
                .Where(pair =>
                    pair.Name.HasDigest
                    && pair.Name.Host == reference.Host
                    && pair.Name.Path != reference.Path
                    && pair.Image is not null
                    && pair.Image.Document.DiffIds.Any(layers.Contains)
                )
                .Select(pair => pair.Name.Path)
                .Distinct()
                .Take(maxRepositories),
        ];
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
