using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Rpc.Work;

/// <summary>Asks a node what the mounts of a stack would find there.</summary>
[MessagePackObject]
public sealed record MountSourcesRequest
{
    /// <summary>Sources of bind mounts.</summary>
    [Key(0)]
    public ImmutableArray<string> Paths { get; init; } = [];

    [Key(1)]
    public ImmutableArray<string> Volumes { get; init; } = [];

    /// <summary>Whether a path with nothing but directories, as a new disk has, counts as one without data.</summary>
    [Key(2)]
    public bool NeedsFiles { get; init; }
}

/// <summary>Each list has paths and volumes of the request.</summary>
[MessagePackObject]
public sealed record MountSources
{
    [Key(0)]
    public ImmutableArray<string> Existing { get; init; } = [];

    /// <summary>Paths that are more than an empty directory, and volumes to which a task has written.</summary>
    [Key(1)]
    public ImmutableArray<string> WithData { get; init; } = [];

    /// <summary>Paths that belong to a Docker engine beside this one.</summary>
    [Key(2)]
    public ImmutableArray<string> OfDocker { get; init; } = [];
}
