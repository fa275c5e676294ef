using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>
/// Builds a Dockerfile for each requested platform, in parallel. The platforms share the context, the limit of concurrent
/// steps and the steps that are identical. The first failure stops all of them.
/// </summary>
internal sealed class PlatformBuilds : IDisposable
{
    private readonly List<BuildRun> _runs = [];

    public PlatformBuilds(ImageBuilder builder, BuildOptions options, BuildContext context, Dockerfile file, Stages stages, int concurrent)
    {
        foreach (var platform in options.Platforms.Count > 0 ? [.. options.Platforms] : new[] { options.Platform })
        {
            var own = options with { Platform = platform, Contexts = ContextsFor(options.Contexts, platform ?? ImagePlatform.Own) };
            _runs.Add(new BuildRun(builder, own, context, file, stages, concurrent, _runs.FirstOrDefault()));
        }
    }

    public async Task<BuiltImages> RunAsync(Func<BuildLine, ValueTask> emit, CancellationToken cancellation)
    {
        var builds = _runs.ConvertAll(run => BuildAsync(run, emit, cancellation));
        await ((Task)Task.WhenAll(builds)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A failure cancels the other platforms. Report the failure, not a cancellation.
        await (builds.Find(build => build.IsFaulted) ?? Task.CompletedTask);
        var images = await Task.WhenAll(builds);
        var store = _runs[0].Builder.Local.Images;
        var pins = images.SelectMany(image => image.Stages.Append(image.Id)).Distinct().Select(store.Pin);
        return new BuiltImages(images, _runs[0].Context.Dockerfile, [.. pins]);
    }

    public void Dispose() => _runs.ForEach(run => run.Dispose());

    private static async Task<BuiltImage> BuildAsync(BuildRun run, Func<BuildLine, ValueTask> emit, CancellationToken cancellation)
    {
        var id = await run.RunAsync(emit, cancellation);
        run.Pin(id);
        var platform = run.Options.Platform ?? ImagePlatform.Own;
        var materials = run.Images.All.Concat(run.Options.Fetched?.All ?? []).OrderBy(material => material.Uri, StringComparer.Ordinal);
        var isRequested = run.Options.Platforms.Count > 1 || run.Options is { Session: not null, Platform: not null };
        return new BuiltImage(
            isRequested ? await WithPlatformAsync(run, id, platform, cancellation) : id,
            platform,
            run.StageImages,
            [.. materials]
        )
        {
            Base = run.BaseImage,
        };
    }

    /// <summary>
    /// Returns the image with the platform that it was built for. A last stage with `FROM --platform=$BUILDPLATFORM` has
    /// another one, but BuildKit's clients get the platform that they request, and the images of an index must differ in theirs.
    /// </summary>
    private static async Task<string> WithPlatformAsync(BuildRun run, string id, ImagePlatform platform, CancellationToken cancellation)
    {
        var store = run.Builder.Local.Images;
        var state = store.State;
        var image = state.Find(id) ?? throw ImageStore.NoSuchImage(id);
        if (platform.IsSame(ImagePlatform.Of(image.Document)))
        {
            return id;
        }

        var commit = new ImageCommit
        {
            ParentId = id,
            Platform = platform,
            Config = run.Builder.ConfigOf(image.ToImage(state, store.Layers)),
            CreatedBy = ImportedSteps.PlatformStep + platform,
            IsStep = true,
        };
        if (await run.Cache.FindAsync(id, platform, commit.CreatedBy, commit.Config, cancellation) is { } hit && run.TryUse(hit.Id))
        {
            return hit.Id;
        }

        var changed = await store.CommitAsync(commit, cancellation);
        run.Pin(changed.Id);
        return changed.Id;
    }

    /// <summary>Returns the named contexts of a platform. NAME::PLATFORM takes precedence over NAME.</summary>
    private static Dictionary<string, NamedContext> ContextsFor(IReadOnlyDictionary<string, NamedContext> all, ImagePlatform platform) =>
        all.Select(pair => (Name: pair.Key.Split("::", 2), Context: pair.Value))
            .Where(one => one.Name is [_] || platform.IsSame(ImagePlatform.Parse(one.Name[1])))
            .OrderByDescending(one => one.Name.Length)
            .DistinctBy(one => one.Name[0])
            .ToDictionary(one => one.Name[0], one => one.Context);
}
