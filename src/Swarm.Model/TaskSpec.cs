using MessagePack;

namespace Swarm.Model;

/// <summary>Settings of a service's tasks.</summary>
[MessagePackObject]
public sealed record TaskSpec : VersionedRecord
{
    [Key(0)]
    public ContainerSpec Container { get; init; } = new();

    [Key(1)]
    public Resources? Limits { get; init; }

    [Key(2)]
    public Resources? Reservations { get; init; }

    /// <summary>Maximum number of processes, or 0 for no limit.</summary>
    [Key(3)]
    public long PidsLimit { get; init; }

    [Key(4)]
    public RestartPolicy Restart { get; init; } = new();

    [Key(5)]
    public Placement Placement { get; init; } = new();

    [Key(6)]
    public DriverConfig? LogDriver { get; init; }

    [Key(7)]
    public ulong ForceUpdate { get; init; }

    [Key(8)]
    public ImmutableArray<NetworkAttachmentConfig> Networks { get; init; } = [];

    [Key(9)]
    public string Runtime { get; init; } = "";

    /// <summary>
    /// Set for a task that only represents a container created on its node. Such a task belongs to no service.
    /// </summary>
    [Key(10)]
    public AttachedContainer? Attached { get; init; }
}

/// <summary>A standalone container on an attachable network.</summary>
[MessagePackObject]
public sealed record AttachedContainer : VersionedRecord
{
    [Key(0)]
    public string ContainerId { get; init; } = "";

    /// <summary>Requested addresses without prefix length, at most one per family, or empty for any.</summary>
    [Key(1)]
    public ImmutableArray<string> Asked { get; init; } = [];
}

[MessagePackObject]
public sealed record DriverConfig : VersionedRecord
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public ImmutableSortedDictionary<string, string> Options { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);
}

public enum RestartCondition : byte
{
    Any = 0,
    OnFailure = 1,
    None = 2,
}

[MessagePackObject]
public sealed record RestartPolicy : VersionedRecord
{
    [Key(0)]
    public RestartCondition Condition { get; init; }

    /// <summary>
    /// Delay before a replacement starts, or <c>null</c> for the default. The default does not apply if the node
    /// failed.
    /// </summary>
    [Key(1)]
    public TimeSpan? Delay { get; init; }

    /// <summary>Maximum number of restarts, or 0 for no limit.</summary>
    [Key(2)]
    public ulong MaxAttempts { get; init; }

    /// <summary>Window in which <see cref="MaxAttempts"/> are counted, or zero for the task's whole history.</summary>
    [Key(3)]
    public TimeSpan Window { get; init; }
}

[MessagePackObject]
public sealed record Placement : VersionedRecord
{
    /// <summary>Constraints of the form `key==value` or `key!=value`.</summary>
    [Key(0)]
    public ImmutableArray<string> Constraints { get; init; } = [];

    /// <summary>Spread descriptors such as node.labels.zone, outermost first.</summary>
    [Key(1)]
    public ImmutableArray<string> SpreadOver { get; init; } = [];

    /// <summary>The platforms that the client asked for.</summary>
    [Key(2)]
    public ImmutableArray<Platform> Platforms { get; init; } = [];

    /// <summary>Maximum number of replicas per node, or 0 for no limit.</summary>
    [Key(3)]
    public ulong MaxReplicasPerNode { get; init; }

    /// <summary>The platform of an image to which a manager added the digest. The API does not show it.</summary>
    [Key(4)]
    public ImmutableArray<Platform> ImagePlatforms { get; init; } = [];
}
