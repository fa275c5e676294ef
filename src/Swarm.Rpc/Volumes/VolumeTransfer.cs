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
}

[MessagePackObject]
public sealed record VolumeExport
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>Whether the volume's containers are frozen meanwhile.</summary>
    [Key(1)]
    public bool Pause { get; init; }
}
