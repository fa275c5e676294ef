using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>An image that other nodes can load from this one.</summary>
/// <param name="Reference">The requested name with a digest, such as app:latest@sha256:....</param>
/// <param name="IsFromRegistry">Whether the tag was pulled from a registry or pushed to one.</param>
public sealed record SharedImage(string Reference, bool IsFromRegistry, DateTimeOffset Created, string Os, string Architecture);

/// <summary>
/// Provides the images of this node to other nodes. Content is available only by digest (sha256:...), so that the reader
/// can verify it.
/// </summary>
public sealed class ImageSharing
{
    private readonly ImageStore _store;

    internal ImageSharing(ImageStore store) => _store = store;

    /// <summary>Finds a complete image by tag, or by the digest of its manifest or index.</summary>
    public SharedImage? Find(string reference)
    {
        if (ImageReference.TryParse(reference, out _)?.WithDefaultTag() is not { } name)
        {
            return null;
        }

        var image = FindStored(name) ?? (name.Digest is { } digest ? ReadImage(digest) : null);
        return image?.Blobs.All(_store.Blobs.Contains) == true
            ? new SharedImage(
                name.HasDigest ? name.Familiar : $"{name.Familiar}@{image.ManifestDigest}",
                _store.State.RegistryTags.Contains(name.Canonical),
                image.Document.Created ?? default,
                image.Document.Os ?? ImagePull.Os,
                image.Document.Architecture ?? ""
            )
            : null;
    }

    /// <summary>Returns the id of the image with this tag, or with this digest of its manifest or index.</summary>
    public string? FindId(string reference) =>
        ImageReference.TryParse(reference, out _)?.WithDefaultTag() is { } name ? FindStored(name)?.Id.ToString() : null;

    /// <summary>Returns the digest of a tag that was built, loaded or set here, or <c>null</c>. Reads no file.</summary>
    public string? OwnDigestOf(string tag)
    {
        var (state, name) = (_store.State, ImageReference.Parse(tag).WithDefaultTag());
        return state.RegistryTags.Contains(name.Canonical) ? null : state.FindByName(name)?.ManifestDigest.ToString();
    }

    /// <summary>
    /// Returns the digest of a tag on the managers, unless this node has set the tag itself. A newer image on this node only prevails
    /// over a tag that the managers have not recorded.
    /// </summary>
    internal async Task<Digest?> FindOnManagersAsync(ImageReference tag, CancellationToken cancellation)
    {
        var local = Find(tag.Canonical);
        if (local is { IsFromRegistry: false })
        {
            return null;
        }

        var found = await _store.FindOnManagers(tag.Canonical, cancellation);
        return found is null || found.Created < local?.Created ? null : ImageReference.Parse(found.Reference).Digest;
    }

    /// <summary>Returns whether a name with a digest means an image that was built, loaded or tagged here, and not pulled.</summary>
    public bool IsOwn(string reference)
    {
        if (
            ImageReference.TryParse(reference, out _) is not { Digest: { } digest } name
            || FindStored(name) is not { } image
            || image.ManifestDigest != digest
        )
        {
            return false;
        }

        var hasOwnTag =
            Find(reference.Split('@')[0]) is { IsFromRegistry: false } tagged
            && tagged.Reference.EndsWith($"@{digest}", StringComparison.Ordinal);
        return hasOwnTag || !_store.State.NamesOf(image.Id).Any(other => other.HasDigest);
    }

    private StoredImage? FindStored(ImageReference name) =>
        name.Digest is { } digest
            ? _store.State.Images.Values.FirstOrDefault(image => image.ManifestDigest == digest || image.Index == digest)
            : _store.State.FindByName(name);

    /// <summary>
    /// Reads an image that this node is still extracting. Others can load it as soon as its blobs are complete. Returns
    /// <c>null</c> if a manifest or the configuration is missing.
    /// </summary>
    private StoredImage? ReadImage(Digest digest)
    {
        try
        {
            var index = Manifest.Parse(_store.Blobs.Read(digest, Manifest.MaxSize), MediaTypes.OciManifest);
            var manifest = index.IsIndex ? ImagePlatform.Processor.Choose(index)?.Digest : digest.ToString();
            return manifest is null ? null : StoredImage.Read(_store.Blobs, Digest.Parse(manifest));
        }
        catch (Exception e) when (e is FileNotFoundException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Reads a manifest or an index. Returns <c>null</c> if this node does not have it.</summary>
    public FetchedManifest? ReadManifest(string digest)
    {
        try
        {
            return FetchedManifest.Of(_store.Blobs.Read(Digest.Parse(digest), Manifest.MaxSize));
        }
        catch (Exception e) when (e is FileNotFoundException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Opens a layer or a configuration. Returns <c>null</c> if this node does not have it.</summary>
    public Stream? OpenBlob(string digest)
    {
        try
        {
            return Digest.TryParse(digest, out var parsed) ? _store.Blobs.OpenRead(parsed) : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
