using Swarm.Builder.Mounts;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>
/// The build cache: untagged images of build steps, directories of RUN --mount=type=cache, git repositories and
/// contexts.
/// </summary>
/// <param name="use">Tells which images containers use, so that they are not pruned.</param>
public sealed class BuildCache(ImageStore images, ImageBuilder builder, IImageUse use)
{
    /// <summary>Leaves out the images that may be a user's commit: all that no build of this version has made or used.</summary>
    public bool HasOnlyKnownSteps { get; init; }

    internal long FreeSpace => images.Layers.DiskSpace.Free;

    /// <summary>Returns the least recently used first. A step is in use as long as an image that stays needs it.</summary>
    public IReadOnlyList<BuildCacheRecord> List() => [.. Steps().Concat(Folders()).OrderBy(one => one.Used)];

    /// <summary>Deletes matching records that are unused and have no children. Returns their ids and the number of bytes freed.</summary>
    public (IReadOnlyList<string> Gone, long Bytes) Prune(Func<BuildCacheRecord, bool> matches)
    {
        var matching = Steps().Where(matches).Select(step => step.Id).ToHashSet();
        var (deleted, bytes) = images.Prune(all: false, image => matching.Contains(image.Id), use);
        var folders = Remove([.. Folders().Where(matches)]);
        return ([.. deleted.Select(deletion => deletion.Deleted).OfType<string>(), .. folders.Gone], bytes + folders.Bytes);
    }

    /// <summary>Deletes just these records, unless they have come into use.</summary>
    public (IReadOnlyList<string> Gone, long Bytes) Remove(IReadOnlyList<BuildCacheRecord> records)
    {
        var steps = records.Where(record => record.Kind == BuildCacheKind.Step).Select(record => record.Id).ToHashSet();
        var deleted = images.DeleteSteps(steps, use).ToHashSet();
        var gone = records.Where(TryRemove).ToList();
        return ([.. gone.Select(record => record.Id)], gone.Sum(record => record.Size));

        bool TryRemove(BuildCacheRecord record) =>
            record.Kind switch
            {
                BuildCacheKind.CacheFolder => builder.Caches.TryRemoveKey(record.Id),
                BuildCacheKind.Repository => builder.Repositories.TryRemoveKey(record.Id),
                BuildCacheKind.Context => builder.Contexts.TryRemoveKey(record.Id),
                _ => deleted.Contains(record.Id),
            };
    }

    /// <summary>Returns the bytes of the images that are not part of the cache, and of the leftovers of pulls.</summary>
    /// <param name="records">The result of <see cref="List"/>.</param>
    public long SizeOfImagesBeside(IEnumerable<BuildCacheRecord> records)
    {
        var (space, cached) = (images.Space, records.Where(record => !record.InUse).Select(record => record.Id).ToHashSet());
        return space.SizeOf(space.State.Images.Values.Where(image => !cached.Contains($"{image.Id}"))) + images.LeftoversSize;
    }

    private List<BuildCacheRecord> Steps() =>
        new CachedSteps(images, use, image => image.UsedByBuild is not null || (!HasOnlyKnownSteps && image.Parent is not null)).List();

    private IEnumerable<BuildCacheRecord> Folders() =>
        Folders(builder.Caches, BuildCacheKind.CacheFolder, "cached mount")
            .Concat(Folders(builder.Repositories, BuildCacheKind.Repository, "git repository"))
            .Concat(Folders(builder.Contexts, BuildCacheKind.Context, "context"));

    private static IEnumerable<BuildCacheRecord> Folders(CacheDirectories owner, BuildCacheKind kind, string name) =>
        from folder in owner.List()
        select new BuildCacheRecord(folder.Key, "", kind, $"{name} {folder.Id}", folder.Size, folder.Created, folder.Used, folder.InUse);
}

public enum BuildCacheKind
{
    Step,
    CacheFolder,
    Repository,
    Context,
}

/// <param name="Parent">Parent image of a step; empty if there is none.</param>
/// <param name="Size">Bytes not shared with other records.</param>
public sealed record BuildCacheRecord(
    string Id,
    string Parent,
    BuildCacheKind Kind,
    string Description,
    long Size,
    DateTimeOffset Created,
    DateTimeOffset Used,
    bool InUse
)
{
    /// <summary>Whether its bytes belong to an image that stays, and so do not count for the cache.</summary>
    public bool IsShared => InUse && Kind == BuildCacheKind.Step;

    /// <summary>BuildKit's name for its kind.</summary>
    public string Type =>
        Kind switch
        {
            BuildCacheKind.CacheFolder => "exec.cachemount",
            BuildCacheKind.Repository => "source.git.checkout",
            BuildCacheKind.Context => "source.local",
            _ => "regular",
        };
}
