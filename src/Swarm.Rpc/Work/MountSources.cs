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

    /// <summary>Each is NAME or NAME/SUBPATH.</summary>
    [Key(1)]
    public ImmutableArray<string> Volumes { get; init; } = [];

    /// <summary>Whether a path with nothing but directories, as a new disk has, counts as one without data.</summary>
    [Key(2)]
    public bool NeedsFiles { get; init; }

    [Key(3)]
    public ImmutableArray<ContentRequest> Contents { get; init; } = [];

    /// <summary>The paths and volumes for <see cref="MountSources.WithoutCopy"/>. The node does not look into them.</summary>
    [Key(4)]
    public ImmutableArray<string> Classified { get; init; } = [];
}

[MessagePackObject]
public sealed record ContentRequest
{
    /// <summary>A volume, an absolute path, or SERVICE:TARGET for the copies of a service's tasks.</summary>
    [Key(0)]
    public string Source { get; init; } = "";

    /// <summary>The hashes of the names of the client's files, if the node is to compare its own with them.</summary>
    [Key(1)]
    public byte[]? Names { get; init; }
}

/// <summary>The state of a directory to which a deployment may have sent files.</summary>
[MessagePackObject]
public sealed record SourceContent
{
    [Key(0)]
    public string Source { get; init; } = "";

    [Key(1)]
    public bool IsWritten { get; init; }

    [Key(2)]
    public bool IsEmpty { get; init; }

    /// <summary>The id of the secret whose files it got.</summary>
    [Key(3)]
    public string Version { get; init; } = "";

    /// <summary>The hash of that secret's content, unless an earlier version has sent it.</summary>
    [Key(4)]
    public string? Mark { get; init; }

    /// <summary>The first file that the client lacks.</summary>
    [Key(5)]
    public string? Extra { get; init; }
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

    [Key(3)]
    public ImmutableArray<SourceContent> Contents { get; init; } = [];

    /// <summary>Sources of which the node has no copy of its own: they keep no data, or keep it on a file server.</summary>
    [Key(4)]
    public ImmutableArray<string> WithoutCopy { get; init; } = [];
}
