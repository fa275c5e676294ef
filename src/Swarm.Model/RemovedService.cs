using MessagePack;

namespace Swarm.Model;

/// <summary>Where a removed service of a stack had its data. The stack's next deployment is compared with it.</summary>
[MessagePackObject]
public sealed record RemovedService : VersionedRecord
{
    /// <summary>Its name, and the labels that deployments record.</summary>
    [Key(0)]
    public Annotations Annotations { get; init; } = new();

    [Key(1)]
    public ImmutableArray<Mount> Mounts { get; init; } = [];
}
