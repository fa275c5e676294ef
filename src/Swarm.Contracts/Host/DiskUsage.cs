using System.Text.Json.Serialization;
using Swarm.Api.Images;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Volumes;

namespace Swarm.Api.Daemon;

/// <summary>The response of GET /system/df.</summary>
public sealed record DiskUsage
{
    /// <summary>Total size of all layers in bytes. Shared layers count once.</summary>
    public long LayersSize { get; init; }
    public IReadOnlyList<ImageSummary>? Images { get; init; }
    public IReadOnlyList<ContainerSummary>? Containers { get; init; }
    public IReadOnlyList<VolumeView>? Volumes { get; init; }
    public IReadOnlyList<BuildCacheRecord>? BuildCache { get; init; }

    /// <summary>The bytes of the cluster's registry on this manager. Docker has no such field.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RegistrySize { get; init; }
}

public sealed record BuildCacheRecord
{
    public string? ID { get; init; }
    public string? Type { get; init; }
    public string? Description { get; init; }
    public bool InUse { get; init; }
    public bool Shared { get; init; }
    public long Size { get; init; }
    public DateTimeOffset CreatedAt { get; init; }
    public DateTimeOffset? LastUsedAt { get; init; }
    public long UsageCount { get; init; }
}

[JsonSerializable(typeof(DiskUsage))]
public sealed partial class DiskUsageJson : JsonSerializerContext;
