using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Reads a stored manifest or index, and lists the blobs that it refers to.</summary>
internal static class ManifestTree
{
    /// <exception cref="InvalidDataException">The blob is not a manifest or an index.</exception>
    /// <exception cref="FileNotFoundException">The blob does not exist.</exception>
    public static Manifest Read(BlobStore blobs, Descriptor manifest) =>
        Manifest.Parse(blobs.Read(Digest.Parse(manifest.Digest), Manifest.MaxSize), manifest.MediaType);

    /// <inheritdoc cref="Read"/>
    public static Descriptor Describe(BlobStore blobs, Digest manifest)
    {
        var stored = FetchedManifest.Of(blobs.Read(manifest, Manifest.MaxSize));
        return new Descriptor
        {
            MediaType = stored.MediaType,
            Digest = manifest.ToString(),
            Size = stored.Content.Length,
        };
    }

    /// <summary>Returns each blob once, after those that it refers to. Indexes within an index are not followed.</summary>
    /// <inheritdoc cref="Read"/>
    public static List<Descriptor> Blobs(BlobStore blobs, Descriptor root)
    {
        var top = Read(blobs, root);
        var entries = (top.Manifests ?? []).DistinctBy(entry => entry.Digest);
        var members = entries.SelectMany(entry => Content(Read(blobs, entry)).Append(entry));
        var below = top.IsIndex ? members : Content(top);
        return [.. below.Append(root).DistinctBy(blob => blob.Digest)];
    }

    private static IEnumerable<Descriptor> Content(Manifest image) => image.Config is { } config ? [.. image.Layers ?? [], config] : [];
}
