using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// An OCI index that this node has completely: images for several platforms, and their attestations. A name of the index is
/// also a name of its <see cref="Primary"/> image, so that only pushes and archives need to know about indexes.
/// </summary>
public sealed record StoredIndex
{
    public required Descriptor Root { get; init; }

    public Digest Digest => Digest.Parse(Root.Digest);

    public required Manifest Manifest { get; init; }

    /// <summary>Ids of the images, by the digests of their manifests.</summary>
    public required IReadOnlyDictionary<string, Digest> Members { get; init; }

    /// <summary>Id of the image for this node's platform, or else for the alphabetically first platform.</summary>
    public required Digest Primary { get; init; }

    /// <summary>The index and all blobs below it.</summary>
    public required IReadOnlyList<Digest> Blobs { get; init; }

    /// <summary>The digest that the index had in its last push. It differs from <see cref="Digest"/> if layers were compressed.</summary>
    public Digest? Pushed { get; init; }

    /// <exception cref="InvalidDataException">The blob is not an index of images.</exception>
    /// <exception cref="FileNotFoundException">A manifest is missing.</exception>
    public static StoredIndex Read(BlobStore blobs, Digest digest)
    {
        var root = ManifestTree.Describe(blobs, digest);
        var index = ManifestTree.Read(blobs, root);
        var configs = (index.Manifests ?? [])
            .DistinctBy(entry => entry.Digest)
            .ToDictionary(
                entry => entry.Digest,
                entry => ManifestTree.Read(blobs, entry).Config ?? throw new InvalidDataException("invalid manifest: nested index")
            );
        var images = (index.Manifests ?? []).Where(entry => !Attestation.IsAttestation(entry)).ToList();
        var members = images
            .Select(entry => entry.Digest)
            .Distinct()
            .ToDictionary(entry => entry, entry => Digest.Parse(configs[entry].Digest));
        var primary = ImagePlatform.Processor.Choose(index with { Manifests = images })
            ?? images.MinBy(entry => $"{entry.Platform}", StringComparer.Ordinal)
            ?? throw new InvalidDataException($"index {digest} has no image");
        return new StoredIndex
        {
            Root = root,
            Manifest = index,
            Members = members,
            Primary = members[primary.Digest],
            Blobs = [.. ManifestTree.Blobs(blobs, root).Select(blob => Digest.Parse(blob.Digest))],
        };
    }

    /// <summary>Returns the id of the image for a platform, or <c>null</c> if the index has none.</summary>
    public Digest? For(ImagePlatform platform) =>
        platform.Choose(Manifest) is { } entry && Members.TryGetValue(entry.Digest, out var id) ? id : null;
}
