using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Rpc.Volumes;

[MessagePackObject]
public sealed record VolumeOffer
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public string CopyId { get; init; } = "";

    [Key(2)]
    public string TargetNodeId { get; init; } = "";

    /// <summary>
    /// Whether all tasks have stopped. The node then refuses if anything has used the volume since the first such offer. Before, it
    /// refuses only for containers that belong to no service.
    /// </summary>
    [Key(3)]
    public bool IsFinal { get; init; }

    /// <summary>The copy that the node must have, if the managers know it.</summary>
    [Key(4)]
    public string SourceCopyId { get; init; } = "";

    /// <summary>Whether the volume stays on this node, so that any container may go on using it.</summary>
    [Key(5)]
    public bool IsForStandby { get; init; }

    /// <summary>The time for which the target may have the volume's containers frozen.</summary>
    [Key(6)]
    public TimeSpan FreezeLimit { get; init; }

    /// <summary>Tells apart the moves and the passes that share the copy of a standby. Empty for a pass.</summary>
    [Key(7)]
    public string MoveId { get; init; } = "";
}

[MessagePackObject]
public sealed record OfferedVolume
{
    /// <summary>False if the volume was never created, or an operator has removed it.</summary>
    [Key(0)]
    public bool Exists { get; init; }

    /// <summary>Bytes on disk when the copy was first offered.</summary>
    [Key(1)]
    public long Size { get; init; }

    [Key(2)]
    public ImmutableSortedDictionary<string, string> Labels { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The node's user and group mappings, or empty without userns-remap. Owners and ACLs are copied as they are on disk.
    /// </summary>
    [Key(3)]
    public string IdMap { get; init; } = "";

    /// <summary>Always true, for managers of 1.4, which otherwise take no standby from the node. Release 1.6 leaves it out.</summary>
    [Key(4)]
    public bool CanFreeze { get; init; }
}

[MessagePackObject]
public sealed record VolumePull
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public string CopyId { get; init; } = "";

    [Key(2)]
    public string SourceNodeId { get; init; } = "";

    [Key(3)]
    public string SourceAddress { get; init; } = "";

    /// <summary>Bytes for which the target must have room.</summary>
    [Key(4)]
    public long Size { get; init; }

    [Key(5)]
    public ImmutableSortedDictionary<string, string> Labels { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Whether all writers have stopped. The copy is then verified, and never changed by a pull again.</summary>
    [Key(6)]
    public bool IsFinal { get; init; }

    /// <inheritdoc cref="OfferedVolume.IdMap"/>
    [Key(7)]
    public string IdMap { get; init; } = "";

    /// <summary>The target loads these first, so that no task is stopped for a node that cannot start it at once.</summary>
    [Key(8)]
    public ImmutableArray<NeededImage> Images { get; init; } = [];

    /// <summary>The paths that the target must have for the bind mounts of the tasks.</summary>
    [Key(9)]
    public ImmutableArray<string> BindSources { get; init; } = [];

    /// <summary>An old copy on the target that becomes the new one, so that only the differences are sent.</summary>
    [Key(10)]
    public string BaseCopyId { get; init; } = "";

    /// <summary>The identity of the source.</summary>
    [Key(11)]
    public Model.VolumeData? Data { get; init; }

    /// <summary>Asks the source for these copies at one moment. Both streams then have a part for each.</summary>
    [Key(12)]
    public ImmutableArray<string> FrozenCopyIds { get; init; } = [];
}

[MessagePackObject]
public sealed record NeededImage
{
    [Key(0)]
    public string Reference { get; init; } = "";

    [Key(1)]
    public string RegistryAuth { get; init; } = "";

    public override string ToString() => Reference;
}

[MessagePackObject]
public sealed record PassProgress
{
    [Key(0)]
    public bool IsDone { get; init; }

    /// <summary>Bytes of the files that the pass has dealt with.</summary>
    [Key(1)]
    public long Copied { get; init; }

    /// <summary>Bytes that the pass had to transfer.</summary>
    [Key(2)]
    public long Transferred { get; init; }

    /// <summary>For how long the pass of a standby froze the containers, at most.</summary>
    [Key(3)]
    public TimeSpan Freeze { get; init; }

    /// <summary>What would keep the tasks from starting on a standby that is whole.</summary>
    [Key(4)]
    public string Warning { get; init; } = "";

    /// <summary>Confirms <see cref="StandbyPass.Compares"/>.</summary>
    [Key(5)]
    public bool HasCompared { get; init; }
}

[MessagePackObject]
public sealed record VolumeImport
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public string CopyId { get; init; } = "";

    [Key(2)]
    public ImmutableSortedDictionary<string, string> Labels { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Whether the stream is a tree with the hashes of its blocks, as in a move, instead of a tar archive.</summary>
    [Key(3)]
    public bool IsTree { get; init; }
}

[MessagePackObject]
public sealed record DataFill
{
    /// <summary>A volume, which is created if it does not exist, or an absolute path.</summary>
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public ImmutableSortedDictionary<string, string> Labels { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The identity of the data in the backup, or empty.</summary>
    [Key(2)]
    public string DataId { get; init; } = "";

    /// <summary>Whether the volume must exist with driver options.</summary>
    [Key(3)]
    public bool NeedsDevice { get; init; }

    /// <summary>Whether the node only says if it would take an archive.</summary>
    [Key(4)]
    public bool IsDryRun { get; init; }
}

[MessagePackObject]
public sealed record VolumeExport
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>Whether the volume's containers are frozen meanwhile.</summary>
    [Key(1)]
    public bool Pause { get; init; }

    /// <summary>Further volumes of the same moment. The stream then has a part for each volume.</summary>
    [Key(2)]
    public ImmutableArray<string> Others { get; init; } = [];

    [Key(3)]
    public TimeSpan? PauseLimit { get; init; }

    /// <summary>Whether files with holes become sparse members.</summary>
    [Key(4)]
    public bool IsSparse { get; init; }

    /// <summary>Whether the stream begins with a report on the freeze.</summary>
    [Key(5)]
    public bool ReportsFreeze { get; init; }
}

/// <summary>Brings the standby copies of volumes that belong together to one moment, all or none.</summary>
[MessagePackObject]
public sealed record StandbyPass
{
    /// <summary>One for each volume. They have the same source.</summary>
    [Key(0)]
    public ImmutableArray<VolumePull> Pulls { get; init; } = [];

    /// <summary>The leader's time, which also tells this pass from others.</summary>
    [Key(1)]
    public DateTimeOffset BegunAt { get; init; }

    /// <summary>Whether both nodes read all content, and trust neither the manifest nor the times of files.</summary>
    [Key(2)]
    public bool Compares { get; init; }
}
