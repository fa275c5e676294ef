using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon.State;

/// <summary>Reports what the daemon did not write, and so left alone, in the directories that it cleans up.</summary>
internal sealed class UnknownFiles(string dataRoot, string execRoot, ContainerEngine engine, ConditionBoard conditions, TimeProvider time)
{
    private const string Topic = "unknown files",
        DamagedTopic = "damaged file";

    /// <summary>Maximum number of names in the message about one directory.</summary>
    private const int MaxNames = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Searches once, and ends when all that it found is gone.</summary>
    internal async Task WatchAsync(CancellationToken cancellation)
    {
        var entries = Places()
            .Where(place => Directory.Exists(place.Folder))
            .SelectMany(place => Directory.GetFileSystemEntries(place.Folder).Select(path => (Path: path, place.IsOwn)))
            .Where(entry => Path.GetFileName(entry.Path) != "lost+found")
            .ToList();
        var damaged = FindDamaged();
        entries.RemoveAll(entry => damaged.Contains(entry.Path));
        while (true)
        {
            entries.RemoveAll(entry => entry.IsOwn(entry.Path) || !Path.Exists(entry.Path));
            var folders = entries.GroupBy(entry => Path.GetDirectoryName(entry.Path)!, entry => Path.GetFileName(entry.Path));
            conditions.Replace(Topic, folders.Select(Describe));
            damaged.RemoveAll(path => !Path.Exists(path));
            conditions.Replace(DamagedTopic, damaged.Take(MaxNames).Select(DescribeDamaged));
            if (entries.Count + damaged.Count == 0)
            {
                return;
            }

            await Task.Delay(Interval, time, cancellation);
        }
    }

    private static Condition DescribeDamaged(string path) =>
        Condition.Warning(
            DamagedTopic,
            path,
            $"the daemon cannot read the record {path}, and uses a spare if it has one",
            "move it elsewhere if nothing is missing; otherwise stop the daemon and put back a sound copy under the original name"
        );

    private static string[] KeptIn(string folder)
    {
        try
        {
            return Directory.GetFiles(folder, DamagedFile.Pattern, new EnumerationOptions { IgnoreInaccessible = true });
        }
        catch (DirectoryNotFoundException)
        {
            return []; // a container has just been removed
        }
    }

    private List<string> FindDamaged()
    {
        string[] owners = [dataRoot, .. FoldersIn(""), .. FoldersIn("containers"), .. FoldersIn("rootfs"), .. FoldersIn("volumes")];
        var kept = owners.SelectMany(KeptIn);
        return [.. kept, .. FoldersIn("volumes").Where(VolumeStore.IsDamaged).Select(folder => $"{folder}/volume.json")];

        string[] FoldersIn(string name) => Directory.GetDirectories($"{dataRoot}/{name}");
    }

    private static Condition Describe(IGrouping<string, string> folder)
    {
        var names = string.Join(", ", folder.Order(StringComparer.Ordinal).Take(MaxNames));
        var omitted = folder.Count() - MaxNames;
        var more = omitted > 0 ? $" and {omitted} more" : "";
        return Condition.Warning(
            Topic,
            folder.Key,
            $"{folder.Key} has entries that the daemon does not know, and neither uses nor deletes: {names}{more}",
            "move them elsewhere, or delete them if nothing needs them"
        );
    }

    private List<(string Folder, Func<string, bool> IsOwn)> Places() =>
        [
            ($"{dataRoot}/volumes", IsVolume),
            ($"{dataRoot}/containers", path => engine.Find(Path.GetFileName(path)) is not null || OwnNames.IsUnfinishedContainer(path)),
            ($"{dataRoot}/rootfs", IsRootfs),
            ($"{dataRoot}/layers", path => OwnNames.IsHash(path) || OwnNames.IsUnfinishedLayer(path)),
            ($"{dataRoot}/blobs/sha256", OwnNames.IsHash),
            ($"{dataRoot}/blobs/ingest", OwnNames.IsUnfinishedBlob),
            ($"{dataRoot}/build", OwnNames.IsBuildFolder),
            ($"{dataRoot}/build-cache", OwnNames.IsHash),
            ($"{dataRoot}/build-contexts", OwnNames.IsHash),
            ($"{dataRoot}/build-git", OwnNames.IsHash),
            ($"{dataRoot}/build-history", OwnNames.IsBuildRecord),
            ($"{dataRoot}/build-steps", path => OwnNames.IsUnique(path)),
            ($"{dataRoot}/project-files", path => OwnNames.IsPrivateFolder(path) || Path.GetFileName(path) is "shared" or "changed"),
            ($"{dataRoot}/project-files/shared", OwnNames.IsHash),
            ($"{dataRoot}/project-files/changed", OwnNames.IsChangedCopy),
            .. ClusterFiles.Layout.Select(place => (Path.Combine(dataRoot, "swarm", place.Folder), place.IsOwn)),
            ($"{execRoot}/shims", OwnNames.IsHash),
            ($"{execRoot}/task-files", OwnNames.IsPrivateFolder),
            ($"{execRoot}/build-files", OwnNames.IsPrivateFolder),
            ($"{execRoot}/network/netns", OwnNames.IsHash),
            ($"{execRoot}/network/endpoints", OwnNames.IsSandbox),
            ($"{execRoot}/network/places", OwnNames.IsAttachment),
            ($"{execRoot}/network/overlay/tables", OwnNames.IsNetworkTable),
        ];

    private bool IsVolume(string path) =>
        engine.Volumes.Find(Path.GetFileName(path)) is not null
        || VolumeStore.IsDamaged(path)
        || OwnNames.IsVolumeCopy(path)
        || OwnNames.IsStandbyCommit(path)
        || OwnNames.IsUnfinishedVolume(path);

    private static bool IsRootfs(string path) =>
        Path.GetFileName(path) is ".ground" or ".nothing"
        || OwnNames.IsUnfinishedRootfs(path)
        || (!Path.HasExtension(path) && File.Exists(Path.Combine(path, "lower.json")));
}
