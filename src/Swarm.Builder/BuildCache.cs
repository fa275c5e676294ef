using Swarm.Engine.Build.Mounts;
using Swarm.Engine.Images;

namespace Swarm.Engine.Build;

/// <summary>
/// The build cache: untagged images of build steps, directories of RUN --mount=type=cache, git repositories and
/// contexts.
/// </summary>
/// <param name="use">Tells which images containers use, so that they are not pruned.</param>
public sealed class BuildCache(ImageStore images, ImageBuilder builder, IImageUse use)
{
    internal long FreeSpace => builder.Disk.AvailableFreeSpace;

    public IReadOnlyList<BuildCacheRecord> List()
    {
        var all = images.List().ToDictionary(image => image.Id);
        return
        [
            .. all
                .Values.Where(image => image.Parent.Length > 0 && image.RepoTags.IsEmpty)
                .Select(image => new BuildCacheRecord(
                    image.Id,
                    image.Parent,
                    BuildCacheKind.Step,
                    "build step",
                    image.Size - (all.GetValueOrDefault(image.Parent)?.Size ?? 0),
                    image.Created ?? DateTimeOffset.UnixEpoch,
                    image.Created ?? DateTimeOffset.UnixEpoch,
                    image.HasChildren || use.UsersOf(image.Id).Count > 0
                )),
            .. Folders().Select(folder => folder.Record),
        ];
    }

    /// <summary>Deletes matching records that are unused and have no children. Returns their ids and the number of bytes freed.</summary>
    public (IReadOnlyList<string> Gone, long Bytes) Prune(Func<BuildCacheRecord, bool> matches)
    {
        var (deleted, bytes) = images.Prune(
            all: false,
            image =>
                image.Parent.Length > 0
                && matches(
                    new BuildCacheRecord(
                        image.Id,
                        image.Parent,
                        BuildCacheKind.Step,
                        "",
                        0,
                        image.Created ?? DateTimeOffset.UnixEpoch,
                        image.Created ?? DateTimeOffset.UnixEpoch,
                        false
                    )
                ),
            use
        );
        var gone = deleted.Select(deletion => deletion.Deleted).OfType<string>().ToList();
        foreach (var (owner, folder, entry) in Folders().Where(folder => matches(folder.Record)))
        {
            if (owner.TryRemove(folder))
            {
                gone.Add(entry.Id);
                bytes += entry.Size;
            }
        }

        return (gone, bytes);
    }

    private IEnumerable<(CacheDirectories Owner, CacheDirectory Folder, BuildCacheRecord Record)> Folders() =>
        Folders(builder.Caches, BuildCacheKind.CacheFolder, "cached mount")
            .Concat(Folders(builder.Repositories, BuildCacheKind.Repository, "git repository"))
            .Concat(Folders(builder.Contexts, BuildCacheKind.Context, "context"));

    private static IEnumerable<(CacheDirectories Owner, CacheDirectory Folder, BuildCacheRecord Record)> Folders(
        CacheDirectories owner,
        BuildCacheKind kind,
        string name
    ) =>
        owner
            .List()
            .Select(folder =>
                (
                    owner,
                    folder,
                    new BuildCacheRecord(
                        folder.Key,
                        "",
                        kind,
                        $"{name} {folder.Id}",
                        folder.Size,
                        folder.Created,
                        folder.Used,
                        folder.InUse
                    )
                )
            );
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
    /// <summary>BuildKit's name for its kind.</summary>
    internal string Type =>
        Kind switch
        {
            BuildCacheKind.CacheFolder => "exec.cachemount",
            BuildCacheKind.Repository => "source.git.checkout",
            BuildCacheKind.Context => "source.local",
            _ => "regular",
        };
}
