using System.Collections.Immutable;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>The indexes of a snapshot. An index exists as long as one of its names leads to its primary image.</summary>
public sealed partial record ImageState
{
    /// <summary>Indexes by digest. May contain indexes without a valid name, until <see cref="WithoutUnnamedIndexes"/>.</summary>
    public ImmutableDictionary<Digest, StoredIndex> Indexes { get; init; } = [];

    /// <summary>
    /// Digests of indexes by tag. An index that was built without a tag has the id of its primary image as its name, so each
    /// image keeps at most one of those.
    /// </summary>
    public ImmutableDictionary<string, Digest> IndexNames { get; init; } = [];

    /// <summary>The indexes that have a valid name.</summary>
    public IEnumerable<StoredIndex> NamedIndexes => IndexNames.Keys.Select(IndexOf).OfType<StoredIndex>().DistinctBy(index => index.Digest);

    /// <summary>Returns the blobs of all images and indexes.</summary>
    public HashSet<Digest> NeededBlobs() =>
        [.. Images.Values.SelectMany(image => image.Blobs), .. NamedIndexes.SelectMany(index => index.Blobs)];

    /// <summary>Finds an index by tag or by digest. The id of an image finds none.</summary>
    public StoredIndex? FindIndex(string digestOrReference)
    {
        if (IndexNames.IsEmpty)
        {
            return null;
        }

        if (Digest.TryParse(digestOrReference, out var digest))
        {
            return WithDigest(digest);
        }

        return ImageReference.TryParse(digestOrReference, out _)?.WithDefaultTag() switch
        {
            { Digest: { } pinned } => WithDigest(pinned),
            { } tag => IndexOf(tag.Canonical),
            null => null,
        };

        StoredIndex? WithDigest(Digest wanted) => NamedIndexes.FirstOrDefault(index => index.Digest == wanted || index.Pushed == wanted);
    }

    /// <summary>Adds an index. The names must lead to its primary image.</summary>
    public ImageState WithIndex(StoredIndex index, IEnumerable<ImageReference> names) =>
        this with
        {
            Indexes = Indexes.SetItem(index.Digest, index),
            IndexNames = IndexNames.SetItems(
                names
                    .Select(name => name.Canonical)
                    .DefaultIfEmpty(index.Primary.ToString())
                    .Select(name => KeyValuePair.Create(name, index.Digest))
            ),
        };

    /// <summary>Drops the names that are no longer valid, and the indexes that have no other.</summary>
    public ImageState WithoutUnnamedIndexes() =>
        Indexes.IsEmpty && IndexNames.IsEmpty
            ? this
            : this with
            {
                Indexes = NamedIndexes.ToImmutableDictionary(index => index.Digest),
                IndexNames = IndexNames.RemoveRange(IndexNames.Keys.Where(name => IndexOf(name) is null)),
            };

    private StoredIndex? IndexOf(string name) =>
        IndexNames.TryGetValue(name, out var digest)
        && Indexes.GetValueOrDefault(digest) is { } index
        && Images.ContainsKey(index.Primary)
        && (name == index.Primary.ToString() || (References.TryGetValue(name, out var id) && id == index.Primary))
            ? index
            : null;

    /// <summary>Returns the tags that stop naming an index when the names move to an image.</summary>
    /// <param name="names">A tag stays if a digest among them shows that the registry has the same index.</param>
    private IEnumerable<string> ReplacedIndexNames(IReadOnlyCollection<ImageReference> names) =>
        names
            .Select(name => name.Canonical)
            .Where(tag => IndexOf(tag)?.Pushed is not { } pushed || names.All(name => name.Digest != pushed));

    /// <summary>Finds an image by the digest that a build reports for it: that of its index, or the one in a registry.</summary>
    private StoredImage? FindByDigest(Digest digest)
    {
        var suffix = "@" + digest;
        var ids = References.Where(pair => pair.Key.EndsWith(suffix, StringComparison.Ordinal)).Select(pair => (Digest?)pair.Value);
        return (FindIndex(digest.ToString())?.Primary ?? ids.FirstOrDefault()) is { } id ? Images.GetValueOrDefault(id) : null;
    }
}
