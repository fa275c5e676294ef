using System.Text.Json;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Builder;

/// <summary>
/// Takes steps from the sources of `--cache-from`. An image has a step if its layers and history begin with those of the
/// step's parent and continue with the step's line. The step's image is restored with the id that it had where it was built.
/// </summary>
internal sealed class ImportedSteps(ImageStore store, IReadOnlyList<CacheImport> sources)
{
    /// <summary>Begins the history entry of a step that only changes the platform. The steps before it ran on another one.</summary>
    public const string PlatformStep = "platform ";

    /// <summary>Returns the image of a step, or <c>null</c> if no source provides it.</summary>
    /// <param name="parent"><c>null</c> for the first step after FROM scratch.</param>
    /// <param name="platform">Platform of an image without a parent.</param>
    /// <param name="config">The configuration after the step.</param>
    public async Task<Image?> FindAsync(
        StoredImage? parent,
        ImagePlatform platform,
        string createdBy,
        JsonElement config,
        CancellationToken cancellation
    )
    {
        foreach (var source in sources)
        {
            if (source.Images.FirstOrDefault(image => HasStep(image, parent, platform, createdBy, config)) is not { } match)
            {
                continue;
            }

            try
            {
                return await RestoreAsync(source, match, parent, platform, config, cancellation);
            }
            catch (Exception e) when (e is RegistryException or EngineException or InvalidDataException or IOException)
            {
                await source.Failed(e);
            }
        }

        return null;
    }

    private static bool HasStep(CachedImage image, StoredImage? parent, ImagePlatform platform, string createdBy, JsonElement config)
    {
        var history = image.Document.History ?? [];
        var before = parent?.Document.History ?? [];
        var below = parent?.Document.DiffIds ?? [];
        if (history.Count <= before.Count || history[before.Count].CreatedBy != createdBy)
        {
            return false;
        }

        var layers = below.Count + (history[before.Count].EmptyLayer ? 0 : 1);
        var isLast = history.Count == before.Count + 1;
        var isRelabeled = history[^1].CreatedBy?.StartsWith(PlatformStep, StringComparison.Ordinal) == true;
        return (isRelabeled || (parent is null ? platform : ImagePlatform.Of(parent.Document)).IsSame(ImagePlatform.Of(image.Document)))
            && (isLast ? image.DiffIds.Count == layers : image.DiffIds.Count >= layers)
            && image.DiffIds.Take(below.Count).SequenceEqual(below)
            && before.Zip(history).All(pair => IsSame(pair.First, pair.Second))
            && (
                !isLast
                || (image.Document.Config.ValueKind == JsonValueKind.Object && JsonElement.DeepEquals(image.Document.Config, config))
            );
    }

    /// <summary>An entry without a command, as from `docker import`, does not tell what it changed. Its time identifies it.</summary>
    private static bool IsSame(HistorySection own, HistorySection other) =>
        own.CreatedBy == other.CreatedBy && (!string.IsNullOrEmpty(own.CreatedBy) || own.Created == other.Created);

    private async Task<Image> RestoreAsync(
        CacheImport source,
        CachedImage cached,
        StoredImage? parent,
        ImagePlatform platform,
        JsonElement config,
        CancellationToken cancellation
    )
    {
        using var content = new ImageExport(store);
        content.Lease(parent?.Blobs ?? []);
        var history = cached.Document.History![..((parent?.Document.History?.Count ?? 0) + 1)];
        var layers = (parent?.Manifest.Layers ?? []).ToList();
        if (!history[^1].EmptyLayer)
        {
            layers.Add(cached.Layers[layers.Count]);
            content.Lease(Digest.Parse(layers[^1].Digest));
            await source.FetchAsync(store.Blobs, layers[^1], cancellation);
        }

        var document = cached.Document with
        {
            Os = parent?.Document.Os ?? platform.Os,
            Architecture = parent?.Document.Architecture ?? platform.Architecture,
            Variant =
                parent is not null ? parent.Document.Variant
                : platform.Variant.Length > 0 ? platform.Variant
                : null,
            Created = history[^1].Created,
            Author = history[^1].Author ?? parent?.Document.Author,
            Comment = history[^1].Comment,
            Config = config,
            RootFs = new RootFsSection { Type = "layers", DiffIds = cached.Document.RootFs!.DiffIds?[..layers.Count] ?? [] },
            History = history,
        };
        var manifest = new Manifest
        {
            SchemaVersion = 2,
            Config = content.Add(history.Count == cached.Document.History.Count ? cached.Config : document.ToJson(), MediaTypes.OciConfig),
            Layers = layers,
        };
        var image = StoredImage.Read(store.Blobs, Digest.Parse(content.Add(manifest.ToOci()).Digest));
        store.Layers.Lease(image.Chain);
        try
        {
            await store.UnpackAsync(image, _ => Task.CompletedTask, _ => { }, cancellation);

            // The user has chosen to trust the source, so later builds find the step without it.
            var known = store.State.Images.GetValueOrDefault(image.Id);
            content.Lease(known?.Blobs ?? []);
            var kept = known?.Blobs.All(store.Blobs.Contains) == true ? known : image;
            return store.Install(kept with { Parent = parent?.Id, MadeHere = true }, []);
        }
        finally
        {
            store.ReleaseLayers(image.Chain);
        }
    }
}
