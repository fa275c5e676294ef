using System.Text.Json.Serialization;

namespace Swarm.Engine.Volumes;

/// <summary>The Volume type of the Engine API.</summary>
public sealed record VolumeView
{
    public required string CreatedAt { get; init; }
    public string Driver { get; init; } = "local";
    public required IReadOnlyDictionary<string, string> Labels { get; init; }
    public required string Mountpoint { get; init; }
    public required string Name { get; init; }
    public IReadOnlyDictionary<string, string>? Options { get; init; }
    public string Scope { get; init; } = "local";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VolumeUsage? UsageData { get; init; }
}

/// <param name="Size">Size in bytes; -1 if unknown, as for volumes with driver options.</param>
/// <param name="RefCount">Number of containers that refer to the volume.</param>
public sealed record VolumeUsage(long Size, long RefCount);

public sealed record VolumeCreateRequest
{
    public string? Name { get; init; }
    public string? Driver { get; init; }
    public Dictionary<string, string>? DriverOpts { get; init; }
    public Dictionary<string, string>? Labels { get; init; }
    public System.Text.Json.JsonElement? ClusterVolumeSpec { get; init; }
}

public sealed record VolumeList(IReadOnlyList<VolumeView> Volumes, IReadOnlyList<string>? Warnings);

public sealed record VolumesPruned(IReadOnlyList<string> VolumesDeleted, long SpaceReclaimed);
