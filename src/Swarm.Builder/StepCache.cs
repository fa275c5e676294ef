using System.Collections.Concurrent;
using System.Text.Json;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Archives;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Builder;

/// <summary>
/// Finds the image that a step would create, among local children of the same parent image or in the histories of
/// --cache-from images. A step is identified by its history entry, which includes the digest of copied files, and by
/// the resulting configuration.
/// </summary>
internal sealed class StepCache
{
    private readonly ImageStore _images;
    private readonly bool _local;
    private readonly IReadOnlyList<StoredImage> _sources;
    private readonly ImportedSteps _imported;
    private readonly ConcurrentDictionary<(string? Parent, string CreatedBy), SemaphoreSlim> _locks = new();

    public StepCache(ImageStore images, BuildOptions options)
    {
        _images = images;
        _imported = new ImportedSteps(images, options.NoCache ? [] : options.CacheImports);
        _local = !options.NoCache && options.CacheFrom.Count == 0;

        // Missing images are ignored, like in Docker.
        _sources = options.NoCache ? [] : [.. options.CacheFrom.Select(name => images.State.Find(name)).OfType<StoredImage>()];
    }

    /// <summary>Serializes steps of one build that would create the same image, so that only the first one does the work.</summary>
    public async Task RunExclusiveAsync(string? parent, string createdBy, Func<Task> step, CancellationToken cancellation)
    {
        if (!_local)
        {
            await step(); // new images would not be found in the cache
            return;
        }

        var stepLock = _locks.GetOrAdd((parent, createdBy), static _ => new SemaphoreSlim(1));
        await stepLock.WaitAsync(cancellation);
        try
        {
            await step();
        }
        finally
        {
            stepLock.Release();
        }
    }

    /// <summary>Returns the cached image; <c>null</c> if the step must run.</summary>
    /// <param name="parent"><c>null</c> for the first step.</param>
    /// <param name="platform">Platform of an image without a parent.</param>
    public async Task<Image?> FindAsync(
        string? parent,
        ImagePlatform platform,
        string createdBy,
        ContainerConfig config,
        CancellationToken cancellation
    )
    {
        var state = _images.State;
        var parentImage = parent is null ? null : state.Find(parent);
        var wanted = ImageCommitter.ToElement(config);
        var candidates = state.Images.Values.Where(image =>
            image.Parent == parentImage?.Id
            && image.Document.History is [.., { } last]
            && image.Document.History.Count != parentImage?.Document.History?.Count // a dated copy of the parent is not a step
            && last.CreatedBy == createdBy
            && IsSame(image.Document.Config, wanted)
        );
        candidates = _local
            ? candidates.Where(image => image.MadeHere)
            : candidates.Where(image => _sources.Any(source => IsSameOrAncestor(state, source, image.Id)));

        // A foreign image without a parent is not necessarily the result of a first step.
        var found = candidates
            .Where(image =>
                parentImage is not null || (image.Document.History!.Count == 1 && platform.IsSame(ImagePlatform.Of(image.Document)))
            )
            .MaxBy(image => image.Document.Created);
        return found is not null
            ? found.ToImage(state, _images.Layers)
            : await FromHistoryAsync(parentImage, createdBy, config, wanted, cancellation)
                ?? await _imported.FindAsync(parentImage, platform, createdBy, wanted, cancellation);
    }

    /// <summary>Takes a layer from a source that was built elsewhere, if its history matches.</summary>
    private async Task<Image?> FromHistoryAsync(
        StoredImage? parentImage,
        string createdBy,
        ContainerConfig config,
        JsonElement wanted,
        CancellationToken cancellation
    )
    {
        var depth = parentImage?.Document.History?.Count ?? 0;
        foreach (var source in _sources)
        {
            if (
                source.Document.History is not { } history
                || history.Count <= depth
                || history[depth].CreatedBy != createdBy
                || !BeginsWith(source, parentImage)
            )
            {
                continue;
            }

            if (history.Count == depth + 1)
            {
                if (IsSame(source.Document.Config, wanted))
                {
                    return _images.Install(source with { Parent = parentImage?.Id }, []);
                }

                continue;
            }

            var at = parentImage?.Chain.Count ?? 0;
            if (!history[depth].EmptyLayer && at >= source.Chain.Count)
            {
                continue;
            }

            return await _images.CommitAsync(
                new ImageCommit
                {
                    ParentId = parentImage?.Id.ToString(),
                    Config = config,
                    CreatedBy = createdBy,
                    IsStep = true,
                    Layer = history[depth].EmptyLayer ? null : output => Copy(Digest.Parse(source.Manifest.Layers![at].Digest), output),
                },
                cancellation
            );
        }

        return null;
    }

    private void Copy(Digest blob, Stream output)
    {
        using var plain = Decompression.Open(_images.Blobs.OpenRead(blob));
        plain.CopyTo(output);
    }

    private static bool BeginsWith(StoredImage source, StoredImage? parentImage) =>
        parentImage is null
        || (
            source.Chain.Count >= parentImage.Chain.Count
            && source.Chain.Take(parentImage.Chain.Count).SequenceEqual(parentImage.Chain)
            && (parentImage.Document.History ?? [])
                .Select(step => step.CreatedBy)
                .SequenceEqual(source.Document.History!.Take(parentImage.Document.History?.Count ?? 0).Select(step => step.CreatedBy))
        );

    private static bool IsSameOrAncestor(ImageState state, StoredImage source, Digest id)
    {
        for (var image = source; image is not null; image = image.Parent is { } up ? state.Images.GetValueOrDefault(up) : null)
        {
            if (image.Id == id)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsSame(JsonElement left, JsonElement right) =>
        left.ValueKind == JsonValueKind.Object && JsonElement.DeepEquals(left, right);
}
