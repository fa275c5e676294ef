using MessagePack;

namespace Swarm.Model;

/// <summary>
/// Says which node has the data of a volume of services (docs/architecture/volumes.md). It outlives its services. A name has
/// several records only if its services cannot share a node, or had separate copies before the cluster recorded them.
/// </summary>
[MessagePackObject]
public sealed record ServiceVolume : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public string Name { get; init; } = "";

    /// <summary>The node with the current data. Empty while there is no data.</summary>
    [Key(3)]
    public string NodeId { get; init; } = "";

    /// <summary>The slot that has the data, by the name of its service. The service may have been removed.</summary>
    [Key(4)]
    public ImmutableArray<VolumeUser> Users { get; init; } = [];

    /// <summary>True if the volume was created on the nodes as a device or as disposable, so that it binds no task.</summary>
    [Key(5)]
    public bool IsUnbound { get; init; }

    /// <summary>The only task that has been given the volume, if it was new. If the node rejects that task, there is no data.</summary>
    [Key(6)]
    public string FirstTaskId { get; init; } = "";

    [Key(7)]
    public VolumeMove? Move { get; init; }

    /// <summary>The copy that is current, but that its node has not mounted under the volume's name yet. Tasks wait for that.</summary>
    [Key(8)]
    public string PendingCopyId { get; init; } = "";

    /// <summary>Earlier nodes of the volume that have not set their copy aside yet.</summary>
    [Key(9)]
    public ImmutableArray<string> OutdatedNodeIds { get; init; } = [];

    /// <summary>Why the last move failed, or <c>null</c>.</summary>
    [Key(10)]
    public VolumeMoveFailure? Failure { get; init; }

    /// <summary>Bytes on disk when the volume was last measured.</summary>
    [Key(11)]
    public long Size { get; init; }

    /// <summary>The copies beside the current one, as their nodes last reported them.</summary>
    [Key(12)]
    public ImmutableArray<OtherVolumeCopy> Others { get; init; } = [];

    /// <summary>The copy that was last known to be the data. See <see cref="Identity"/>.</summary>
    [Key(13)]
    public VolumeData? Data { get; init; }

    [Key(14)]
    public VolumeDoubt Doubt { get; init; }

    /// <summary>The copies that a verified one has replaced. No others expire.</summary>
    [Key(15)]
    public ImmutableArray<string> ReplacedCopyIds { get; init; } = [];

    [Key(16)]
    public VolumeStandby? Standby { get; init; }

    /// <summary><see cref="Cluster.Recoveries"/> when the record was last compared with the nodes.</summary>
    [Key(17)]
    public long Recoveries { get; init; }

    [Key(18)]
    public VolumeBackup? Backup { get; init; }

    /// <summary>Set if a slot keeps the volume although no spec names it.</summary>
    [Key(19)]
    public AnonymousMount? Anonymous { get; init; }

    [Key(20)]
    public VolumeWrites Writes { get; init; }

    /// <summary>
    /// Where the last requested move or replacement has arrived, if it has. The volume may have followed its tasks since.
    /// </summary>
    [Key(21)]
    public string ArrivalNodeId { get; init; } = "";

    [Key(22)]
    public VolumeLease? Lease { get; init; }

    /// <summary>What the last automatic switch has given up, while the copy with those writes exists.</summary>
    [Key(23)]
    public VolumeLoss? Loss { get; init; }

    /// <summary>The data, unless a failover or an earlier version has given the volume another node since.</summary>
    [IgnoreMember]
    public VolumeData? Identity => Data?.NodeId == NodeId ? Data : null;

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.Volume;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

[MessagePackObject]
public sealed record VolumeUser : VersionedRecord
{
    [Key(0)]
    public string ServiceName { get; init; } = "";

    [Key(1)]
    public ulong Slot { get; init; }
}

/// <summary>Where the tasks of a slot get an anonymous volume.</summary>
[MessagePackObject]
public sealed record AnonymousMount : VersionedRecord
{
    [Key(0)]
    public string ServiceId { get; init; } = "";

    [Key(1)]
    public ulong Slot { get; init; }

    [Key(2)]
    public string Target { get; init; } = "";

    /// <summary>The service's stack, which outlives the service here.</summary>
    [Key(3)]
    public string Stack { get; init; } = "";

    /// <summary>The name of the service's image, without a tag. Only the same program may continue with the volume.</summary>
    [Key(4)]
    public string Repository { get; init; } = "";
}

/// <summary>What the volume's node has reported. Only anonymous volumes and those of undeclared sources are watched.</summary>
public enum VolumeWrites : byte
{
    Unknown = 0,

    /// <summary>It has no files, or only those that a deployment has sent.</summary>
    None = 1,
    Seen = 2,
}

public enum VolumeMoveCause : byte
{
    /// <summary>The node no longer suits the volume's tasks.</summary>
    Placement = 0,
    Request = 1,

    /// <summary>An operator or an automatic switch chooses the new copy, and nothing is read from the volume's node.</summary>
    Replacement = 2,
}

/// <summary>A change of a volume's current copy that is in progress.</summary>
[MessagePackObject]
public sealed record VolumeMove : VersionedRecord
{
    /// <summary>Volumes with the same id switch in one commit. An id is never used again.</summary>
    [Key(0)]
    public string Id { get; init; } = "";

    /// <summary>The new copy on the target.</summary>
    [Key(1)]
    public string CopyId { get; init; } = "";

    [Key(2)]
    public string TargetNodeId { get; init; } = "";

    [Key(3)]
    public VolumeMoveCause Cause { get; init; }

    /// <summary>Whether the volume's tasks must stop. No task gets the volume from then on until the move has ended.</summary>
    [Key(4)]
    public bool IsStopping { get; init; }

    /// <summary>Bytes that the target has.</summary>
    [Key(5)]
    public long Copied { get; init; }

    /// <summary>The identity of the data that a replacement brings. Empty if it is new.</summary>
    [Key(6)]
    public string DataId { get; init; } = "";

    /// <summary>Set if the replacement is an automatic switch to the standby.</summary>
    [Key(7)]
    public VolumeLoss? Loss { get; init; }
}

[MessagePackObject]
public sealed record VolumeMoveFailure : VersionedRecord
{
    [Key(0)]
    public string Message { get; init; } = "";

    [Key(1)]
    public DateTimeOffset At { get; init; }

    /// <summary>The targets of the last consecutive failures, oldest first.</summary>
    [Key(2)]
    public ImmutableArray<string> TargetNodeIds { get; init; } = [];
}

[MessagePackObject]
public sealed record OtherVolumeCopy : VersionedRecord
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    [Key(1)]
    public string CopyId { get; init; } = "";

    /// <summary>When a manager first saw the copy set aside. <c>null</c> for a diverged copy, which containers can still mount.</summary>
    [Key(2)]
    public DateTimeOffset? SetAsideAt { get; init; }

    /// <summary>Whether no verified copy has replaced this one. It may have the better data, so it never expires.</summary>
    [Key(3)]
    public bool HasDiverged { get; init; }

    [Key(4)]
    public string DataId { get; init; } = "";

    [Key(5)]
    public long Generation { get; init; }

    /// <summary>Bytes on disk, if the copy has been measured.</summary>
    [Key(6)]
    public long Size { get; init; }

    /// <summary>When a file was last written, if the copy has been measured. It is shown, and decides nothing.</summary>
    [Key(7)]
    public DateTimeOffset? ModifiedAt { get; init; }

    /// <summary>Whether this was the data when its node was lost, and the service has started elsewhere without it.</summary>
    [Key(8)]
    public bool IsLeftBehind { get; init; }
}
