using MessagePack;

namespace Swarm.Model;

/// <summary>Names the one copy of a volume on which its tasks may start.</summary>
[MessagePackObject]
public sealed record VolumeData : VersionedRecord
{
    /// <summary>Is the same in all copies and backups of this data.</summary>
    [Key(0)]
    public string Id { get; init; } = "";

    /// <summary>Grows whenever another copy becomes the current one.</summary>
    [Key(1)]
    public long Generation { get; init; }

    [Key(2)]
    public string CopyId { get; init; } = "";

    [Key(3)]
    public string NodeId { get; init; } = "";
}

/// <summary>Why the cluster does not know which copy is the data of a volume. Its tasks wait.</summary>
public enum VolumeDoubt : byte
{
    None = 0,

    /// <summary>The copy that the record names was not found.</summary>
    Missing = 1,

    /// <summary>Several copies could be the data.</summary>
    Ambiguous = 2,

    /// <summary>A node has a later generation than the record.</summary>
    Outdated = 3,
}

/// <summary>A second copy that passes keep up to date.</summary>
[MessagePackObject]
public sealed record VolumeStandby : VersionedRecord
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    [Key(1)]
    public string CopyId { get; init; } = "";

    /// <summary>When the node was chosen.</summary>
    [Key(2)]
    public DateTimeOffset Since { get; init; }

    /// <summary>The copy has every write from before this time of the leader. <c>null</c> until it is whole.</summary>
    [Key(3)]
    public DateTimeOffset? TakenAt { get; init; }

    /// <summary>For how long the last pass froze the containers, at most.</summary>
    [Key(4)]
    public TimeSpan Freeze { get; init; }

    /// <summary>What went wrong in the last pass, or empty.</summary>
    [Key(5)]
    public string Error { get; init; } = "";

    /// <summary>When the last pass began that read all content of both copies.</summary>
    [Key(6)]
    public DateTimeOffset? ComparedAt { get; init; }
}
