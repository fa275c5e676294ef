using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// Implements `docker save`: writes an OCI layout that also includes Docker's manifest.json. An index is saved completely, and
/// manifest.json lists its primary image.
/// </summary>
public sealed class ImageSaver
{
    private readonly ImageStore _store;
    private readonly Dictionary<Digest, (StoredImage Image, List<ImageReference> Names)> _images = [];
    private readonly Dictionary<Digest, (StoredIndex Index, List<ImageReference> Names)> _indexes = [];

    /// <summary>The images that were requested by another name than that of an index.</summary>
    private readonly HashSet<Digest> _alone = [];

    internal ImageSaver(ImageStore store, IEnumerable<string> names, ImagePlatform? platform)
    {
        _store = store;
        var state = store.State;
        foreach (var name in names.SelectMany(name => ExpandTags(state, name)))
        {
            var named = state.Find(name) ?? throw ImageStore.NoSuchImage(name);
            var index = state.FindIndex(name);
            var member = platform is null ? null : index?.For(platform);
            var image = member is { } chosen ? state.Images.GetValueOrDefault(chosen) ?? throw ImageStore.NoSuchImage(name) : named;
            index = member is null ? index : null;
            if (!_images.TryGetValue(image.Id, out var entry))
            {
                entry = (image, []);
                _images.Add(image.Id, entry);
            }

            _ = index is null ? _alone.Add(image.Id) : _indexes.TryAdd(index.Digest, (index, []));

            // An image selected by id is saved without a name.
            if (
                ImageReference.TryParse(name, out _)?.WithDefaultTag() is { Digest: null } reference
                && state.References.TryGetValue(reference.Canonical, out var id)
                && id == named.Id
                && !entry.Names.Contains(reference)
            )
            {
                entry.Names.Add(reference);
                if (index is not null)
                {
                    _indexes[index.Digest].Names.Add(reference);
                }
            }
        }
    }

    /// <summary>Expands a repository without a tag to all its local tags.</summary>
    private static IEnumerable<string> ExpandTags(ImageState state, string name)
    {
        var tags = ImageReference.TryParse(name, out _) is { Tag: null, Digest: null } repository
            ? state
                .References.Keys.Select(ImageReference.Parse)
                .Where(reference => reference.Name == repository.Name && reference.Digest is null)
                .Select(reference => reference.Familiar)
                .ToList()
            : [];
        return tags is [] ? [name] : tags;
    }

    /// <summary>Writes the archive. The blobs are leased meanwhile.</summary>
    public void WriteTo(Stream output, CancellationToken cancellation)
    {
        using var content = new ImageExport(_store);
        content.Lease(_images.Values.SelectMany(entry => entry.Image.Blobs).Concat(_indexes.Values.SelectMany(entry => entry.Index.Blobs)));

        // Until the lease, a removal could delete the blobs.
        if (_images.Keys.Where(id => !_store.State.Images.ContainsKey(id)).ToList() is [var removed, ..])
        {
            throw ImageStore.NoSuchImage(removed.ToString());
        }

        var archive = new LayoutArchive(_store.Blobs);
        foreach (var (index, names) in _indexes.Values)
        {
            archive.Add(index.Root, names);
        }

        var indexNames = _indexes.Values.SelectMany(entry => entry.Names).ToHashSet();
        foreach (var (image, names) in _images.Values)
        {
            if (_alone.Contains(image.Id))
            {
                archive.Add(ManifestTree.Describe(_store.Blobs, image.ManifestDigest), [.. names.Except(indexNames)]);
            }

            // Docker refuses a parent whose history is not shorter, such as the original of a dated copy.
            var parent = image.Parent is { } id ? _images.GetValueOrDefault(id).Image : null;
            archive.AddForDocker(image, names, parent?.Document.History?.Count != image.Document.History?.Count ? parent?.Id : null);
        }

        archive.WriteTo(output, cancellation);
        foreach (var id in _images.Keys.Select(id => id.ToString()))
        {
            _store.Publish("save", id, id);
        }
    }
}
