namespace Swarm.Engine.Volumes;

/// <summary>Metadata of a volume, stored beside its data.</summary>
public sealed record VolumeRecord
{
    public required string Name { get; init; }
    public required DateTimeOffset Created { get; init; }

    /// <summary>Created for a single container and removed with it.</summary>
    public bool Anonymous { get; init; }
    public Dictionary<string, string> Labels { get; init; } = [];

    /// <summary>Driver options of the file system to mount; empty for a plain directory.</summary>
    public Dictionary<string, string> Options { get; set; } = [];

    /// <summary>Set if the data came from another node or from an archive, as a copy with this id.</summary>
    public string? CopyId { get; init; }

    /// <summary>The identity of the data, if it is older than this copy.</summary>
    public string? DataId { get; init; }

    /// <summary>Set with <see cref="DataId"/>. It is 0 for the content of a backup that no manager has installed.</summary>
    public long? Generation { get; init; }

    /// <summary>The leader's time at the start of the last pass, if this is a standby.</summary>
    public DateTimeOffset? TakenAt { get; init; }
}
