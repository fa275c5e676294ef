using MessagePack;

namespace Swarm.Model;

/// <summary>Marks the temporary job of `service run` and its only task, and names the service for which they stand.</summary>
[MessagePackObject]
public sealed record RunOrigin : VersionedRecord
{
    [Key(0)]
    public string ServiceId { get; init; } = "";

    /// <summary>That service's name and labels. Templates read the labels, but no feature acts on them.</summary>
    [Key(1)]
    public Annotations Annotations { get; init; } = new();

    /// <summary>The rows and columns of the client's terminal, or empty.</summary>
    [Key(2)]
    public ImmutableArray<int> ConsoleSize { get; init; } = [];
}
