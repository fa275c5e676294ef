using MessagePack;

namespace Swarm.Model;

/// <summary>A named volume with files on one node, which tasks mount without having it to themselves.</summary>
[MessagePackObject]
public sealed record LocalVolume : VersionedRecord
{
    public const int MaxPerNode = 1000;

    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public DateTimeOffset? BackedUpAt { get; init; }
}

/// <summary>The last backup of a path or a volume of one node that has no record of its own.</summary>
[MessagePackObject]
public sealed record NodeDataBackup : VersionedRecord
{
    public const int MaxPerCluster = 1000;

    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public string NodeId { get; init; } = "";

    [Key(2)]
    public DateTimeOffset At { get; init; }
}

/// <summary>The last backup of a <see cref="ServiceVolume"/>.</summary>
[MessagePackObject]
public sealed record VolumeBackup : VersionedRecord
{
    /// <summary>When it began, by a manager's clock.</summary>
    [Key(0)]
    public DateTimeOffset At { get; init; }

    /// <summary>The backup counts only while the volume has this data.</summary>
    [Key(1)]
    public string DataId { get; init; } = "";

    /// <summary>The file in the newest set, which may still be in progress. Only clients of earlier versions write and read it.</summary>
    [Key(2)]
    public string SetFile { get; init; } = "";
}

/// <summary>
/// A bind mount or a local volume that had data before a restore. No backup of the state brings it back, so its tasks wait.
/// </summary>
[MessagePackObject]
public sealed record AwaitedData : VersionedRecord
{
    [Key(0)]
    public string Service { get; init; } = "";

    /// <summary>The source of the mount, as the spec has it.</summary>
    [Key(1)]
    public string Source { get; init; } = "";

    /// <summary>The only slot that uses the data, or 0.</summary>
    [Key(2)]
    public ulong Slot { get; init; }

    /// <summary>The path or the name of the volume, with its template expanded.</summary>
    [Key(3)]
    public string Name { get; init; } = "";

    /// <summary>The node that had the data. Empty if the backup does not say.</summary>
    [Key(4)]
    public string Hostname { get; init; } = "";

    /// <summary>The node on which the data was found, or empty.</summary>
    [Key(5)]
    public string NodeId { get; init; } = "";

    /// <summary>A node that lacked the data. It is not asked again, because files that appear later may be half copied.</summary>
    [Key(6)]
    public string EmptyNodeId { get; init; } = "";

    /// <summary>Whether it is a path that tasks share on a file server, so that one node's answer holds for all.</summary>
    [Key(7)]
    public bool IsShared { get; init; }

    [IgnoreMember]
    public bool IsPath => Name.StartsWith('/');

    [IgnoreMember]
    public string Reference => Hostname.Length > 0 && !IsShared ? $"{Name}@{Hostname}" : Name;

    [IgnoreMember]
    public string Remedy =>
        $"put its files on a node and run `swarm volume recover {Reference} --existing --node NODE`, or start without them with --empty";

    /// <summary>Leaves out the shared data that one node has found, because it binds no task to that node.</summary>
    public static ImmutableArray<AwaitedData> Remaining(IReadOnlyList<AwaitedData> all) =>
        [.. all.Where(data => !all.Any(other => other.NodeId.Length > 0 && other.IsSharedWith(data)))];

    /// <summary>Returns whether both stand for the same files on a file server.</summary>
    public bool IsSharedWith(AwaitedData other) => IsShared && other.IsShared && Name == other.Name;

    public bool IsFor(SwarmTask task) =>
        task.ServiceName == Service && (Slot == 0 || Slot == task.Slot) && task.Spec.Container.Mounts.Any(HasSource);

    /// <summary>Returns false if only earlier revisions have the mount.</summary>
    public bool IsMountedBy(Service? service) =>
        service?.Spec.Annotations.Name == Service && service.Spec.Task.Container.Mounts.Any(HasSource);

    private bool HasSource(Mount mount) =>
        mount.Source == Source || (mount.VolumeDriver is { } driver && new VolumeDevice(driver.Options).BoundPath == Source);
}
