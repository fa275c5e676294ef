using MessagePack;

namespace Swarm.Model;

/// <summary>
/// Records that a node kills the tasks of a volume when it hears from no leader (docs/architecture/volumes.md#the-automatic-switch).
/// </summary>
[MessagePackObject]
public sealed record VolumeLease : VersionedRecord
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>The tasks have ended when the node has not asked for a renewal for this long.</summary>
    [Key(1)]
    public TimeSpan Silence { get; init; }

    /// <summary>The tasks for which the node has confirmed that. They may have ended since.</summary>
    [Key(2)]
    public ImmutableArray<string> TaskIds { get; init; } = [];

    /// <summary><see cref="Cluster.Recoveries"/> at that time. Recovered managers cannot know whether the lease was lifted later.</summary>
    [Key(3)]
    public long Recoveries { get; init; }

    /// <summary>When the leader found that the silence had lasted. None of the tasks has written since.</summary>
    [Key(4)]
    public DateTimeOffset? ExpiredAt { get; init; }
}

/// <summary>What an automatic switch to the standby has given up.</summary>
[MessagePackObject]
public sealed record VolumeLoss : VersionedRecord
{
    /// <summary>The node whose copy has the lost writes.</summary>
    [Key(0)]
    public string NodeId { get; init; } = "";

    [Key(1)]
    public string CopyId { get; init; } = "";

    /// <summary>The standby had every write from before this time.</summary>
    [Key(2)]
    public DateTimeOffset From { get; init; }

    /// <inheritdoc cref="VolumeLease.ExpiredAt"/>
    [Key(3)]
    public DateTimeOffset Until { get; init; }

    /// <summary>The length of that time, rounded up.</summary>
    [IgnoreMember]
    public long Seconds => (long)Math.Ceiling((Until - From).TotalSeconds);
}
