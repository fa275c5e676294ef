namespace Swarm.Model;

/// <summary>What a node has found behind a mount. The values are stored.</summary>
public enum Storage
{
    /// <summary>Nothing that keeps a task's writes.</summary>
    None = 0,

    /// <summary>A plain volume, as the spec has asked.</summary>
    Plain = 1,

    /// <summary>The path that the spec names, on a disk of the node.</summary>
    Path = 2,

    /// <summary>A volume on a disk of the node that only its name identifies, such as one with other options than the spec's.</summary>
    Volume = 3,
    ServerPath = 4,
    ServerVolume = 5,
}

/// <summary>Writes the <see cref="Storage"/> of a task's mounts as one digit each, in the order of the mounts.</summary>
public static class StorageList
{
    public static bool IsOnServer(this Storage storage) => storage is Storage.ServerPath or Storage.ServerVolume;

    public static string Format(IEnumerable<Storage> all) => string.Concat(all.Select(storage => (int)storage)).TrimEnd('0');

    /// <summary>Leaves out the mounts with <see cref="Storage.None"/>.</summary>
    public static IEnumerable<(Mount Mount, Storage Storage)> Parse(TaskSpec spec, string? list) =>
        from pair in spec.Container.Mounts.Zip(list ?? "", (mount, digit) => (Mount: mount, Storage: (Storage)(digit - '0')))
        where pair.Storage is > Storage.None and <= Storage.ServerVolume
        select pair;

    public static IEnumerable<(Mount Mount, Storage Storage)> ReportedBy(SwarmTask task) => Parse(task.Spec, ReportOf(task));

    /// <summary>Returns what the task's node has reported, or else what it is expected to.</summary>
    public static string KnownOf(SwarmTask task) => ReportOf(task) is [_, ..] reported ? reported : task.ExpectedStorage;

    /// <summary>An older node reports only the targets of its local paths.</summary>
    private static string ReportOf(SwarmTask task) =>
        task.Status.Container switch
        {
            { Storage: [_, ..] list } => list,
            { LocalBinds: [_, ..] targets } => Format(
                task.Spec.Container.Mounts.Select(mount => targets.Split('\n').Contains(mount.Target) ? Storage.Path : Storage.None)
            ),
            _ => "",
        };
}
