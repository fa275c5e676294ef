using System.Collections.Immutable;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>An image with its manifest and configuration.</summary>
public sealed record StoredImage
{
    public required Digest Id { get; init; }
    public required Digest ManifestDigest { get; init; }
    public required Manifest Manifest { get; init; }
    public required ImageConfigDocument Document { get; init; }
    public required ImageConfig Config { get; init; }

    /// <summary>Chain ids of the layers, lowest first.</summary>
    public required IReadOnlyList<Digest> Chain { get; init; }
    public DateTimeOffset? Tagged { get; init; }

    /// <summary>The local parent image; <c>null</c> for pulled images.</summary>
    public Digest? Parent { get; init; }

    /// <summary>Whether this node built the image. The history of foreign images is not trusted by the build cache.</summary>
    public bool MadeHere { get; init; }

    /// <summary>When a build last made the image or took it from its cache. Only such an image is removed automatically.</summary>
    public DateTimeOffset? UsedByBuild { get; init; }

    /// <summary>
    /// The index through which the image was pulled, if any. It is kept for other nodes that pull the image by the digest
    /// of the index.
    /// </summary>
    public Digest? Index { get; init; }

    /// <summary>All blobs of the image.</summary>
    public IEnumerable<Digest> Blobs =>
        [
            ManifestDigest,
            Id,
            .. (Manifest.Layers ?? []).Select(layer => Digest.Parse(layer.Digest)),
            .. Index is { } index ? [index] : Array.Empty<Digest>(),
        ];

    /// <summary>Reads the manifest and configuration of an image.</summary>
    /// <exception cref="InvalidDataException">They are corrupt or do not match.</exception>
    public static StoredImage Read(BlobStore blobs, Digest manifestDigest)
    {
        var manifest = Manifest.Parse(blobs.Read(manifestDigest, Manifest.MaxSize), MediaTypes.OciManifest);
        if (manifest.IsIndex || manifest.Config is null || manifest.Layers is null)
        {
            throw new InvalidDataException($"manifest {manifestDigest} is not an image manifest");
        }

        var id = Digest.Parse(manifest.Config.Digest);
        var document = ImageConfigDocument.Parse(blobs.Read(id, ImageConfigDocument.MaxSize));
        var diffIds = document.DiffIds;
        return diffIds.Count == manifest.Layers.Count
            ? new StoredImage
            {
                Id = id,
                ManifestDigest = manifestDigest,
                Manifest = manifest,
                Document = document,
                Config = document.ToConfig(),
                Chain = ChainId.Of(diffIds),
            }
            : throw new InvalidDataException("layers from manifest don't match image configuration");
    }

    public Image ToImage(ImageState state, LayerStore layers)
    {
        var names = state.NamesOf(Id);
        return new Image
        {
            Id = Id.ToString(),
            RepoTags = [.. names.Where(name => name.Digest is null).Select(name => name.Familiar)],
            RepoDigests = [.. names.Where(name => name.Digest is not null).Select(name => name.Familiar)],
            Config = Config,
            Architecture = Document.Architecture ?? "",
            Os = Document.Os is { Length: > 0 } os ? os : "linux",
            Created = Document.Created,
            Parent = Parent?.ToString() ?? "",
            HasChildren = state.HasChildren(Id),
            Size = Chain.Sum(id => layers.Find(id)?.Size ?? 0),
            DiffIds = [.. Document.DiffIds.Select(id => id.ToString())],
        };
    }
}

/// <summary>A snapshot of all images and names, replaced atomically.</summary>
public sealed partial record ImageState(
    ImmutableDictionary<Digest, StoredImage> Images,
    ImmutableSortedDictionary<string, Digest> References
)
{
    // Lookups are built on demand, because listing images needs them for every image.
    private ILookup<Digest, string>? _names;
    private HashSet<Digest>? _parents;
    private Dictionary<Digest, int>? _layerUses;

    /// <summary>Copies only the data, so that a modified copy builds its own lookups.</summary>
    private ImageState(ImageState original)
    {
        (Images, References, RegistryTags) = (original.Images, original.References, original.RegistryTags);
        (Indexes, IndexNames) = (original.Indexes, original.IndexNames);
        (Version, UnrecordedTags) = (original.Version, original.UnrecordedTags);
    }

    /// <summary>Counts the changes since the daemon's start.</summary>
    public long Version { get; init; }

    /// <summary>Tags that were built, loaded or set here and that no cluster has recorded, with the version that set each.</summary>
    public ImmutableDictionary<string, long> UnrecordedTags { get; init; } = [];

    /// <summary>
    /// Tags that were pulled from a registry or pushed to one. The others were built, loaded or tagged on this node. May
    /// contain tags that no longer exist.
    /// </summary>
    public ImmutableHashSet<string> RegistryTags { get; init; } = [];

    public static ImageState Empty { get; } =
        new(
            ImmutableDictionary<Digest, StoredImage>.Empty,
            ImmutableSortedDictionary<string, Digest>.Empty.WithComparers(StringComparer.Ordinal)
        );

    /// <summary>Moves names to an image.</summary>
    /// <param name="names">Tags from a registry are accompanied by the digest that the registry has for them.</param>
    public ImageState WithNames(Digest id, IReadOnlyCollection<ImageReference> names)
    {
        var tags = names.Where(name => name.Digest is null).Select(name => name.Canonical);
        var isFromRegistry = names.Any(name => name.Digest is not null);
        return this with
        {
            UnrecordedTags = UnrecordedTags.SetItems(isFromRegistry ? [] : tags.Select(tag => KeyValuePair.Create(tag, Version + 1))),
            References = References.SetItems(names.Select(name => KeyValuePair.Create(name.Canonical, id))),
            RegistryTags = isFromRegistry ? RegistryTags.Union(tags) : RegistryTags.Except(tags),
            IndexNames = IndexNames.RemoveRange(ReplacedIndexNames(names)),
        };
    }

    public IReadOnlyList<ImageReference> NamesOf(Digest id) =>
        [.. (_names ??= References.ToLookup(pair => pair.Value, pair => pair.Key))[id].Select(ImageReference.Parse)];

    /// <summary>Returns whether another image needs this one: as its parent, or for another platform of its index.</summary>
    public bool HasChildren(Digest id) =>
        (
            _parents ??= [
                .. Images.Values.Select(image => image.Parent).OfType<Digest>(),
                .. NamedIndexes.SelectMany(index => index.Members.Values.Except([index.Primary])),
            ]
        ).Contains(id);

    /// <summary>Returns whether several images use a layer.</summary>
    public bool IsShared(Digest layer) =>
        (_layerUses ??= Images.Values.SelectMany(image => image.Chain).CountBy(chain => chain).ToDictionary()).GetValueOrDefault(layer) > 1;

    /// <summary>Finds an image by reference, id or unique id prefix, or by the digest of its index or of a push.</summary>
    public StoredImage? Find(string idOrReference)
    {
        if (Digest.TryParse(idOrReference, out var digest))
        {
            return Images.GetValueOrDefault(digest) ?? FindByDigest(digest);
        }

        if (ImageReference.TryParse(idOrReference, out _)?.WithDefaultTag() is { } reference && FindByName(reference) is { } named)
        {
            return named;
        }

        var prefix = idOrReference.StartsWith("sha256:", StringComparison.Ordinal) ? idOrReference["sha256:".Length..] : idOrReference;
        if (prefix.Length is 0 or > 64 || prefix.AsSpan().IndexOfAnyExcept("0123456789abcdef") >= 0)
        {
            return null;
        }

        var matches = Images.Keys.Where(id => id.Hex.StartsWith(prefix, StringComparison.Ordinal)).Take(2).ToList();
        return matches is [var only] ? Images[only] : null;
    }

    public StoredImage? FindByName(ImageReference reference)
    {
        // A digest takes precedence over a tag.
        var key = reference.Digest is { } digest ? reference.WithDigest(digest).Canonical : reference.Canonical;
        return References.TryGetValue(key, out var id) ? Images.GetValueOrDefault(id) : null;
    }

    /// <summary>Images without a history fit as each other's parents, and a walk up such a circle would never end.</summary>
    public bool IsOrDescendsFrom(Digest image, Digest ancestor)
    {
        var seen = new HashSet<Digest>();
        Digest? at = image;
        while (at is { } id && seen.Add(id))
        {
            at = Images.GetValueOrDefault(id)?.Parent;
        }

        return seen.Contains(ancestor);
    }
}
