using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Model;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Compresses layers that leave this node. The same layer always gives the same bytes.</summary>
internal static class LayerCompression
{
    private static readonly int MaxCompressedLayers = Thresholds.Current.CachedCompressedLayers;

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
        return Remember(store, diffId, digest, store.Blobs.SizeOf(digest));
    }

    /// <summary>Uploads an uncompressed layer while it is compressed. Returns <c>null</c> if the transfer failed.</summary>
    /// <param name="progress">Receives the number of bytes that have been read from the layer.</param>
    public static async Task<Descriptor?> TryStreamAsync(
        ImageStore store,
        Digest diffId,
        RegistryRepository repository,
        Action<long> progress,
        CancellationToken cancellation
    )
    {
        return await repository.TryStreamBlobAsync(PartsAsync(), cancellation) is var (digest, size)
            ? Remember(store, diffId, digest, size)
            : null;

        async IAsyncEnumerable<ReadOnlyMemory<byte>> PartsAsync()
        {
            await using var plain = store.Blobs.OpenRead(diffId);
            await foreach (var member in ParallelGzip.MembersAsync(plain))
            {
                yield return member;
                progress(plain.Position);
            }
        }
    }

    private static Descriptor Remember(ImageStore store, Digest diffId, Digest digest, long size)
    {
        if (store.CompressedLayers.Count >= MaxCompressedLayers)
        {
            store.CompressedLayers.Clear();
        }

        return store.CompressedLayers[diffId] = new Descriptor
        {
            MediaType = MediaTypes.OciLayerGzip,
            Digest = digest.ToString(),
            Size = size,
        };
    }

    private static async Task<Digest> WriteAsync(ImageStore store, Digest diffId, Action<Digest> lease, CancellationToken cancellation)
    {
        using var ingest = store.Blobs.Begin(ImageCommitter.MaxLayerSize);
        using (var target = new IngestStream(ingest, store.Layers.CreateReserve("a layer"), cancellation))
        using (var plain = store.Blobs.OpenRead(diffId))
        {
            await ParallelGzip.CompressAsync(plain, target);
        }

        return ingest.Commit(lease);
    }
}
