using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Rpc.Volumes;

public enum CopyState : byte
{
    /// <summary>Containers get this copy by the volume's name.</summary>
    Live = 0,
    Incoming = 1,
    SetAside = 2,
}

/// <summary>A directory with the data of a volume on one node.</summary>
[MessagePackObject]
public sealed record VolumeCopy
{
    /// <summary>Empty for an incoming copy that is not whole.</summary>
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public string Id { get; init; } = "";

    [Key(2)]
    public CopyState State { get; init; }

    /// <summary>Whether the volume mounts a device, or is disposable.</summary>
    [Key(3)]
    public bool IsUnbound { get; init; }

    [Key(4)]
    public bool IsEmpty { get; init; }

    /// <summary>Whether containers have the volume, running or not.</summary>
    [Key(5)]
    public bool HasContainers { get; init; }

    /// <summary>Bytes on disk, or -1 if the copy was not measured.</summary>
    [Key(6)]
    public long Size { get; init; }

    /// <summary>When a file was last written, if the copy was measured.</summary>
    [Key(7)]
    public DateTimeOffset ModifiedAt { get; init; }

    [Key(8)]
    public ImmutableSortedDictionary<string, string> Labels { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The directory on the node.</summary>
    [Key(9)]
    public string Path { get; init; } = "";

    /// <summary>Empty from an earlier version.</summary>
    [Key(10)]
    public string DataId { get; init; } = "";

    /// <summary>0 if the copy was filled from a backup, and has not been made the current one by a manager.</summary>
    [Key(11)]
    public long Generation { get; init; }

    /// <summary>The time of the last pass, if the copy is or was a standby.</summary>
    [Key(12)]
    public DateTimeOffset? TakenAt { get; init; }

    /// <summary>How a standby differs from its last pass, if the query has asked. Otherwise empty.</summary>
    [Key(13)]
    public string Damage { get; init; } = "";

    /// <summary>Whether it is a project's volume or an anonymous one, and has no file that a task has written.</summary>
    [Key(14)]
    public bool IsUnwritten { get; init; }
}

[MessagePackObject]
public sealed record CopyQuery
{
    /// <summary>The volumes to list, or none for all named volumes. Incoming copies are always listed.</summary>
    [Key(0)]
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>Whether to walk through the files of each copy.</summary>
    [Key(1)]
    public bool Measures { get; init; }

    /// <summary>Whether to compare the names, sizes and times in standby copies with their manifests.</summary>
    [Key(2)]
    public bool Verifies { get; init; }
}

[MessagePackObject]
public sealed record CopyList
{
    [Key(0)]
    public ImmutableArray<VolumeCopy> Copies { get; init; } = [];

    /// <summary>The names of the volumes that the node should have, but whose data is not there.</summary>
    [Key(1)]
    public ImmutableArray<string> Missing { get; init; } = [];

    /// <summary>The copies that an operator has removed lately.</summary>
    [Key(2)]
    public ImmutableArray<string>? Removed { get; init; }
}

public enum CopyAction : byte
{
    /// <summary>Makes a whole copy the live one, and sets the previous one aside.</summary>
    Install = 1,

    /// <summary>Has no effect unless the copy is live.</summary>
    SetAside = 2,

    /// <summary>Deletes a copy that is not live.</summary>
    Discard = 3,

    /// <summary>Deletes a live copy, as an operator's `volume rm` on the node does.</summary>
    Remove = 4,
}

[MessagePackObject]
public sealed record CopyChange
{
    [Key(0)]
    public string CopyId { get; init; } = "";

    [Key(1)]
    public CopyAction Action { get; init; }

    /// <summary>The identity that an installed copy gets. For other actions, the one that the caller has seen.</summary>
    [Key(2)]
    public Model.VolumeData? Data { get; init; }
}

[MessagePackObject]
public sealed record CopyChanged;
