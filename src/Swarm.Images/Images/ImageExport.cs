using System.Collections.Concurrent;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// Assembles images, attestations and indexes in the blob store, and stores, pushes or archives them. The descriptors that it
/// returns are valid until disposal, which deletes the blobs that nothing else refers to. Thread-safe.
/// </summary>
public sealed class ImageExport(ImageStore store) : IDisposable
{
    private readonly List<Digest> _leased = [];
    private readonly ConcurrentQueue<IDisposable> _pins = [];

    /// <summary>Returns the manifest of a local image, with its platform.</summary>
    /// <param name="annotations">Added to the manifest.</param>
    /// <exception cref="EngineException">404: the image does not exist.</exception>
    public Descriptor AddImage(string id, IReadOnlyDictionary<string, string>? annotations = null)
    {
        var image = store.State.Find(id) ?? throw ImageStore.NoSuchImage(id);
        Lease(image.Blobs);

        // Earlier versions made manifests with mixed types, which are converted.
        var manifest =
            annotations is { Count: > 0 } || (image.MadeHere && image.Manifest.HasMixedTypes())
                ? Add(image.Manifest.ToOci() with { Annotations = Merge(image.Manifest.Annotations, annotations) })
                : ManifestTree.Describe(store.Blobs, image.ManifestDigest);
        return manifest with
        {
            Platform = new Platform
            {
                Os = image.Document.Os ?? ImagePull.Os,
                Architecture = image.Document.Architecture ?? "",
                Variant = image.Document.Variant is { Length: > 0 } variant ? variant : null,
            },
        };
    }

    /// <summary>Returns the entry of an index that makes a claim about an image.</summary>
    /// <param name="image">A result of <see cref="AddImage"/>.</param>
    /// <param name="names">The names under which the image is published.</param>
    public Descriptor AddAttestation(Descriptor image, Attestation attestation, IEnumerable<ImageReference> names)
    {
        var platform = new ImagePlatform(image.Platform!.Os, image.Platform.Architecture, image.Platform.Variant ?? "");
        var subjects = names.Select(name => Attestation.PackageUrl(name, platform)).DefaultIfEmpty("_");
        var statement = Add(attestation.ToStatement(subjects.Select(name => (name, Digest.Parse(image.Digest)))), Attestation.MediaType);
        statement = statement with { Annotations = new() { [Attestation.TypeAnnotation] = attestation.PredicateType } };
        return Attestation.Entry(AddStatements([statement]), image);
    }

    public Descriptor AddIndex(IEnumerable<Descriptor> entries, IReadOnlyDictionary<string, string>? annotations = null) =>
        Add(
            new Manifest
            {
                SchemaVersion = 2,
                MediaType = MediaTypes.OciIndex,
                Manifests = [.. entries],
                Annotations = Merge(null, annotations),
            }
        );

    /// <summary>Keeps an index on this node under the names. Returns the id of its image for this node.</summary>
    public string Keep(Descriptor index, IReadOnlyCollection<ImageReference> names)
    {
        var stored = StoredIndex.Read(store.Blobs, Digest.Parse(index.Digest));
        store.InstallIndex(stored, names);
        return stored.Primary.ToString();
    }

    /// <summary>Returns the same image or index with compressed layers.</summary>
    public Task<Descriptor> CompressAsync(Descriptor root, CancellationToken cancellation)
    {
        var compressed = new Dictionary<string, Descriptor>();
        return new LayerReplacement(store.Blobs, this, CompressLayersAsync).RunAsync(root);

        async Task<List<Descriptor>> CompressLayersAsync(StoredImage image)
        {
            foreach (var (layer, diffId) in image.Manifest.Layers!.Zip(image.Document.DiffIds))
            {
                if (!compressed.ContainsKey(layer.Digest))
                {
                    compressed[layer.Digest] = await LayerCompression.CompressAsync(store, layer, diffId, Lease, cancellation);
                }
            }

            return image.Manifest.Layers!.ConvertAll(layer => compressed[layer.Digest]);
        }
    }

    /// <summary>Pushes an image or an index with compressed layers. Returns what the registry has.</summary>
    /// <param name="name">Without a tag, the result is available only by its digest.</param>
    /// <param name="isLocal">Whether the name is one of a local image, which then gets the digest as a further name.</param>
    /// <exception cref="EngineException">401, 403: access was denied. 500: the registry is unreachable.</exception>
    public Task<Descriptor> PushAsync(
        Descriptor root,
        ImageReference name,
        bool isLocal,
        string? registryAuth,
        Action<PushProgress>? progress,
        CancellationToken cancellation
    ) => new ImagePush(store, this, name, registryAuth, progress).RunAsync(root, isLocal, cancellation);

    /// <summary>Returns all blobs of an image or an index, each after those that it refers to.</summary>
    public IReadOnlyList<Descriptor> BlobsOf(Descriptor root) => ManifestTree.Blobs(store.Blobs, root);

    public Stream Open(Descriptor blob) => store.Blobs.OpenRead(Digest.Parse(blob.Digest));

    /// <summary>Writes an image or an index as the tar archive of an OCI layout. Blocking.</summary>
    /// <param name="forDocker">Adds the file manifest.json, which `docker load` needs before Docker 25.</param>
    public void WriteArchive(
        Descriptor root,
        IReadOnlyList<ImageReference> names,
        bool forDocker,
        Stream output,
        CancellationToken cancellation
    )
    {
        var archive = new LayoutArchive(store.Blobs);
        archive.Add(root, names);
        if (forDocker)
        {
            var entries = ManifestTree.Read(store.Blobs, root).Manifests ?? [root];
            var primary = MediaTypes.IsIndex(root.MediaType) ? StoredIndex.Read(store.Blobs, Digest.Parse(root.Digest)).Primary : default;
            foreach (var entry in entries.Where(entry => !Attestation.IsAttestation(entry)))
            {
                var image = StoredImage.Read(store.Blobs, Digest.Parse(entry.Digest));
                archive.AddForDocker(image, entry == root || image.Id == primary ? names : [], parent: null);
            }
        }

        archive.WriteTo(output, cancellation);
    }

    public void Dispose()
    {
        while (_pins.TryDequeue(out var pin))
        {
            pin.Dispose();
        }

        store.Blobs.Release(_leased);
        if (_leased.Count > 0)
        {
            store.DeleteUnneeded(_leased);
        }

        _leased.Clear();
    }

    internal void Pin(Digest image) => _pins.Enqueue(store.Pin(image.ToString()));

    public void Lease(Digest blob) => Lease([blob]);

    public void Lease(IEnumerable<Digest> blobs)
    {
        var all = blobs.ToList();
        store.Blobs.Lease(all);
        lock (_leased)
        {
            _leased.AddRange(all);
        }
    }

    public Descriptor Add(Manifest manifest) => Add(manifest.ToJson(), manifest.ContentType);

    public Descriptor Add(byte[] content, string mediaType)
    {
        Lease(Digest.Of(content));
        return new Descriptor
        {
            MediaType = mediaType,
            Digest = store.Blobs.Write(content).ToString(),
            Size = content.Length,
        };
    }

    /// <summary>Returns a manifest whose layers are in-toto statements.</summary>
    internal Descriptor AddStatements(List<Descriptor> statements) =>
        Add(
            new Manifest
            {
                SchemaVersion = 2,
                MediaType = MediaTypes.OciManifest,
                Config = Add(Attestation.Config(statements), MediaTypes.OciConfig),
                Layers = statements,
            }
        );

    private static Dictionary<string, string>? Merge(Dictionary<string, string>? own, IReadOnlyDictionary<string, string>? added) =>
        added is { Count: > 0 }
            ? added.UnionBy(own ?? [], pair => pair.Key).OrderBy(pair => pair.Key, StringComparer.Ordinal).ToDictionary()
            : own;
}
