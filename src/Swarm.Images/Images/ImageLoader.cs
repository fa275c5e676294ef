using System.Text.Json;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <param name="Reference">Name such as busybox:latest; <c>null</c> for an unnamed image.</param>
/// <param name="Renamed">Id of the image that lost this name; <c>null</c> if the name was free.</param>
public sealed record LoadedImage(string Id, string? Reference, string? Renamed = null);

/// <summary>
/// Implements `docker load` for `docker save` archives (manifest.json) and OCI layouts (index.json).
/// An index is kept with all its platforms if the archive has them and the client asks for none.
/// </summary>
internal sealed class ImageLoader(ImageStore store, ImagePlatform? wanted)
{
    internal const string RefName = "org.opencontainers.image.ref.name";
    internal const string ImageName = "io.containerd.image.name";

    /// <summary>Maximum size of manifest.json and index.json in bytes.</summary>
    private const int MaxIndexSize = 4 << 20;

    private const int MaxImages = 1000;

    /// <summary>Maximum number of JSON values in manifest.json, most of which are layers.</summary>
    private const int MaxValues = 300_000;

    /// <summary>Maximum bytes of manifests and configurations. One counts each time that an entry refers to it.</summary>
    private const int MaxParsed = 64 << 20;

    /// <summary>A smaller document still has to be opened.</summary>
    private const int LeastParsed = 4 << 10;

    private long _parsed;

    public async Task<IReadOnlyList<LoadedImage>> LoadAsync(Stream archive, CancellationToken cancellation)
    {
        var contents = new ArchiveContents(store.Blobs, store.Layers.CreateReserve("an archive of images"));
        try
        {
            await Task.Run(() => contents.Read(archive, cancellation), cancellation);
            var layout = contents.Find("index.json") is { } index ? store.Blobs.Read(index, MaxIndexSize) : null;
            var indexes = CompleteIndexes(contents, layout);

            // manifest.json has only the primary image of an index, so another platform must come from the layout.
            if (contents.Find("manifest.json") is { } manifest && (wanted is null || indexes.Count == 0))
            {
                var saved = await LoadSavedAsync(contents, store.Blobs.Read(manifest, MaxIndexSize), cancellation);
                foreach (var (entry, stored) in indexes)
                {
                    await InstallIndexAsync(stored, NamesOf(entry), cancellation);
                }

                return saved;
            }

            return layout is not null
                ? await LoadLayoutAsync(contents, layout, wanted is null ? indexes : [], cancellation)
                : throw new InvalidDataException("invalid archive: manifest.json and index.json are both missing");
        }
        catch (Exception e) when (e is InvalidDataException or JsonException or FileNotFoundException)
        {
            throw new EngineException(400, e.Message, e);
        }
        finally
        {
            contents.Dispose();
            store.DeleteUnneeded(contents.Blobs);
        }
    }

    private async Task<IReadOnlyList<LoadedImage>> LoadSavedAsync(ArchiveContents contents, byte[] manifest, CancellationToken cancellation)
    {
        var loaded = new List<LoadedImage>();
        var parents = new Dictionary<Digest, string?>();
        JsonLimit.Check(manifest, MaxValues);
        foreach (var entry in Images(JsonSerializer.Deserialize(manifest, ImageJson.Default.ListArchiveImage)))
        {
            if (entry is null || entry.Layers?.Contains(null!) == true || entry.RepoTags?.Contains(null!) == true)
            {
                throw new InvalidDataException("invalid archive: manifest.json contains a null entry");
            }

            if (entry.Layers is { Count: > Manifest.MaxLayers })
            {
                throw new InvalidDataException($"invalid archive: an image exceeds the limit of {Manifest.MaxLayers} layers");
            }

            var config = contents.Required(entry.Config);
            var layers = (entry.Layers ?? []).Select(contents.Required).ToList();
            var made = contents.Add(Describe(config, layers).ToJson());
            var names = (entry.RepoTags ?? []).Select(ImageReference.Parse).ToList();
            loaded.AddRange(await InstallAsync(made, names, cancellation));
            parents[config] = entry.Parent;
        }

        // An image may precede its parent in the archive.
        foreach (var (id, parentId) in parents)
        {
            if (Digest.TryParse(parentId ?? "", out var parent) && parents.ContainsKey(parent))
            {
                store.Link(id, parent);
            }
        }

        return loaded;
    }

    private async Task<IReadOnlyList<LoadedImage>> LoadLayoutAsync(
        ArchiveContents contents,
        byte[] index,
        List<(Descriptor Entry, StoredIndex Index)> complete,
        CancellationToken cancellation
    )
    {
        var loaded = new List<LoadedImage>();
        var entries = LayoutEntries.Of(Manifest.Parse(index, MediaTypes.OciIndex), wanted, one => NamesOf(one).FirstOrDefault()?.Canonical);
        foreach (var entry in Images(entries))
        {
            var digest = contents.Required(BlobName(Digest.Parse(entry.Digest)));
            Pay(digest);
            var manifest = Manifest.Parse(store.Blobs.Read(digest, Manifest.MaxSize), entry.MediaType);
            if (manifest.IsIndex)
            {
                var platform = wanted ?? ImagePlatform.Processor;
                var chosen = platform.Choose(manifest)
                    ?? throw EngineException.NotFound($"no matching manifest for {wanted ?? ImagePlatform.Own} in the archive: not found");
                digest = contents.Required(BlobName(Digest.Parse(chosen.Digest)));
            }

            loaded.AddRange(await InstallAsync(digest, NamesOf(entry), cancellation));
            if (complete.Find(one => one.Entry.Digest == entry.Digest).Index is { } stored)
            {
                await InstallIndexAsync(stored, NamesOf(entry), cancellation);
            }
        }

        return loaded;
    }

    /// <summary>Returns the entries of index.json that are indexes of Linux images with all their blobs in the archive.</summary>
    private List<(Descriptor Entry, StoredIndex Index)> CompleteIndexes(ArchiveContents contents, byte[]? layout)
    {
        var present = contents.Blobs.Select(blob => blob.ToString()).ToHashSet();
        try
        {
            var entries = layout is null ? [] : Manifest.Parse(layout, MediaTypes.OciIndex).Manifests ?? [];
            return
            [
                .. entries
                    .Take(MaxImages)
                    .Where(IsComplete)
                    .Select(entry => (entry, StoredIndex.Read(store.Blobs, Digest.Parse(entry.Digest)))),
            ];
        }
        catch (InvalidDataException)
        {
            // One image for each name is loaded instead. That reports the fault again if it concerns this image.
            return [];
        }

        bool IsComplete(Descriptor entry) =>
            MediaTypes.IsIndex(entry.MediaType)
            && present.Contains(entry.Digest)
            && (Read(entry).Manifests ?? []).TrueForAll(IsLoadable)
            && ManifestTree.Blobs(store.Blobs, entry).TrueForAll(blob => present.Contains(blob.Digest));

        bool IsLoadable(Descriptor member) =>
            present.Contains(member.Digest)
            && Read(member) is var manifest
            && (
                Attestation.IsAttestation(member)
                || (
                    manifest.Config is { } config
                    && present.Contains(config.Digest)
                    && ImagePlatform.Of(ReadImage(Digest.Parse(member.Digest)).Document).Os == ImagePull.Os
                )
            );
    }

    private Manifest Read(Descriptor manifest)
    {
        Pay(Digest.Parse(manifest.Digest));
        return ManifestTree.Read(store.Blobs, manifest);
    }

    private StoredImage ReadImage(Digest manifest)
    {
        var image = StoredImage.Read(store.Blobs, manifest);
        Pay(manifest);
        Pay(image.Id);
        return image;
    }

    private void Pay(Digest document)
    {
        if ((_parsed += Math.Max(store.Blobs.SizeOf(document), LeastParsed)) > MaxParsed)
        {
            throw EngineException.BadRequest($"invalid archive: its manifests and configurations exceed the limit of {MaxParsed} bytes");
        }
    }

    private static List<T> Images<T>(List<T>? entries)
    {
        if (entries is { Count: > MaxImages })
        {
            throw EngineException.BadRequest($"invalid archive: it exceeds the limit of {MaxImages} images");
        }

        return entries ?? [];
    }

    /// <summary>Installs the missing images of an index, and then the index.</summary>
    private async Task InstallIndexAsync(StoredIndex index, IReadOnlyList<ImageReference> names, CancellationToken cancellation)
    {
        foreach (var manifest in index.Members.Where(member => !store.State.Images.ContainsKey(member.Value)))
        {
            await InstallAsync(Digest.Parse(manifest.Key), [], cancellation);
        }

        store.InstallIndex(index, [.. names.Select(name => name.WithDefaultTag()).Where(name => !name.HasDigest)]);
    }

    private async Task<IEnumerable<LoadedImage>> InstallAsync(
        Digest manifest,
        IReadOnlyList<ImageReference> names,
        CancellationToken cancellation
    )
    {
        var image = ReadImage(manifest);
        if (wanted?.Runs(image.Document.Os, image.Document.Architecture) == false)
        {
            throw EngineException.NotFound(
                $"image {image.Id} is in the archive but its platform "
                    + $"({image.Document.Os ?? ImagePull.Os}/{image.Document.Architecture}) does not match the specified "
                    + $"platform ({wanted})"
            );
        }

        names = [.. names.Select(name => name.WithDefaultTag())];
        var before = store.State.References;
        store.Layers.Lease(image.Chain);
        store.Blobs.Lease(image.Blobs);
        try
        {
            await store.UnpackAsync(image, _ => Task.CompletedTask, _ => { }, cancellation);
            store.Install(image, names);
        }
        finally
        {
            store.Blobs.Release(image.Blobs);
            store.ReleaseLayers(image.Chain);
        }

        var id = image.Id.ToString();
        store.Publish("load", id, id);
        return names.Count == 0
            ? [new LoadedImage(id, null)]
            : names.Select(name => new LoadedImage(
                id,
                name.Familiar,
                before.TryGetValue(name.Canonical, out var other) && other != image.Id ? other.ToString() : null
            ));
    }

    /// <summary>Creates the OCI manifest, which `docker save` archives lack before Docker 25.</summary>
    private Manifest Describe(Digest config, List<Digest> layers) =>
        new()
        {
            SchemaVersion = 2,
            MediaType = MediaTypes.OciManifest,
            Config = new Descriptor
            {
                MediaType = MediaTypes.OciConfig,
                Digest = config.ToString(),
                Size = store.Blobs.SizeOf(config),
            },
            Layers = layers.ConvertAll(layer => new Descriptor
            {
                MediaType = TypeOf(layer),
                Digest = layer.ToString(),
                Size = store.Blobs.SizeOf(layer),
            }),
        };

    private string TypeOf(Digest layer)
    {
        Span<byte> start = stackalloc byte[4];
        using var file = store.Blobs.OpenRead(layer);
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        return Archives.Decompression.KindOf(start) switch
        {
            Archives.CompressionKind.Gzip => MediaTypes.OciLayerGzip,
            Archives.CompressionKind.Zstd => MediaTypes.OciLayerZstd,
            _ => MediaTypes.OciLayer,
        };
    }

    /// <summary>
    /// Returns the image names of an index entry. containerd writes the full name; skopeo and others often write only a
    /// tag, which is not a name by itself.
    /// </summary>
    private static List<ImageReference> NamesOf(Descriptor entry)
    {
        var annotations = entry.Annotations ?? [];
        var text = annotations.GetValueOrDefault(ImageName)
            ?? (annotations.GetValueOrDefault(RefName) is { } name && name.AsSpan().ContainsAny("/:") ? name : null);
        return text is not null && ImageReference.TryParse(text, out _) is { } reference ? [reference] : [];
    }

    internal static string BlobName(Digest digest) => $"blobs/sha256/{digest.Hex}";
}
