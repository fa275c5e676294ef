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
}
