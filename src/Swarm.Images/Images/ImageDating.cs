using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// Creates a copy of a built image with a given time, so that the same sources give the same image (SOURCE_DATE_EPOCH). The
/// history and the layers of its base image stay as they are. The original becomes the copy's parent and remains in the cache.
/// </summary>
/// <param name="content">Protects the copy and its blobs until the export ends.</param>
/// <param name="time">Whole seconds.</param>
/// <param name="rewritesLayers">Also gives the time to each newer file of the built layers.</param>
public sealed class ImageDating(ImageStore store, ImageExport content, DateTimeOffset time, bool rewritesLayers)
{
    /// <summary>Returns the id of the copy.</summary>
    /// <param name="baseId"><c>null</c> for an image that was built from scratch.</param>
    /// <exception cref="EngineException">404: one of the images does not exist.</exception>
    public async Task<string> RunAsync(string id, string? baseId, CancellationToken cancellation)
    {
        var image = Find(id);
        content.Lease(image.Blobs);
        var baseImage = baseId is null ? null : Find(baseId).Document;
        List<Descriptor> layers = [.. image.Manifest.Layers!];
        List<Digest> diffIds = [.. image.Document.DiffIds];
        for (var at = baseImage?.DiffIds.Count ?? 0; rewritesLayers && at < layers.Count; at++)
        {
            var blob = Digest.Parse(layers[at].Digest);
            diffIds[at] = await Task.Run(() => Rewrite(blob, cancellation), cancellation);
            layers[at] = new Descriptor
            {
                MediaType = MediaTypes.OciLayer,
                Digest = diffIds[at].ToString(),
                Size = store.Blobs.SizeOf(diffIds[at]),
            };
        }

        var (history, inherited) = (image.Document.History ?? [], baseImage?.History?.Count ?? 0);
        var document = image.Document with
        {
            Created = history.Count == inherited && image.Document.Created < time ? image.Document.Created : time,
            History = [.. history.Select((step, at) => at < inherited ? step : step with { Created = time })],
            RootFs = image.Document.RootFs! with { DiffIds = diffIds.ConvertAll(diffId => diffId.ToString()) },
        };
        var config = content.Add(document.ToJson(), MediaTypes.OciConfig);
        var manifest = content.Add((image.Manifest with { Config = config, Layers = layers, Annotations = null }).ToOci());
        var copy = StoredImage.Read(store.Blobs, Digest.Parse(manifest.Digest)) with { Parent = image.Id, UsedByBuild = store.TimeOfUse() };
        if (copy.Id != image.Id)
        {
            await InstallAsync(copy, cancellation);
        }

        return copy.Id.ToString();
    }

    private StoredImage Find(string id) => store.State.Find(id) ?? throw ImageStore.NoSuchImage(id);

    private Digest Rewrite(Digest blob, CancellationToken cancellation)
    {
        var latest = time.ToUnixTimeSeconds();
        using var plain = Decompression.Open(store.Blobs.OpenRead(blob));
        using var ingest = store.Blobs.Begin(ImageCommitter.MaxLayerSize);
        using var output = new IngestStream(ingest, store.Layers.CreateReserve("a layer"), cancellation);
        var writer = new TarWriter(output)
        {
            Edit = entry => entry with { Modified = new TarTime(Math.Min(entry.Modified.Seconds, latest)) },
        };
        writer.Append(new TarReader(plain));
        writer.Finish();
        return ingest.Commit(content.Lease);
    }

    private async Task InstallAsync(StoredImage copy, CancellationToken cancellation)
    {
        content.Pin(copy.Id);
        store.Layers.Lease(copy.Chain);
        try
        {
            await store.UnpackAsync(copy, _ => Task.CompletedTask, _ => { }, cancellation);
            store.Install(copy, []);
        }
        finally
        {
            store.ReleaseLayers(copy.Chain);
        }
    }
}
