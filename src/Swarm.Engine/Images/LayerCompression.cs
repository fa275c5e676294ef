using Swarm.Engine.Archives;
using Swarm.Engine.Layers;
using Swarm.Registry;

namespace Swarm.Engine.Images;

/// <summary>Compresses layers that leave this node. The same layer always gives the same bytes.</summary>
internal static class LayerCompression
{
    private const long MaxLayerSize = 256L << 30;
    private const int MaxCompressedLayers = 10_000;

    /// <summary>Returns the compressed layer: gzip or zstd.</summary>
    /// <param name="lease">Leases a new blob before it becomes visible.</param>
    public static async Task<Descriptor> CompressAsync(
        ImageStore store,
        Descriptor layer,
        Digest diffId,
        Action<Digest> lease,
        CancellationToken cancellation
    )
    {
        if (Digest.Parse(layer.Digest) != diffId)
        {
            return layer;
        }

        var digest = await Task.Run(() => WriteAsync(store, diffId, lease, cancellation), cancellation);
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

    private static async Task<Digest> WriteAsync(ImageStore store, Digest diffId, Action<Digest> lease, CancellationToken cancellation)
    {
        using var ingest = store.Blobs.Begin(MaxLayerSize);
        using (var target = new IngestStream(ingest, cancellation))
        using (var plain = store.Blobs.OpenRead(diffId))
        {
            await ParallelGzip.CompressAsync(plain, target);
        }

        return ingest.Commit(lease);
    }
}
