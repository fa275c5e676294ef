using MessagePack;

namespace Swarm.Rpc.Work;

public enum ArchiveAction : byte
{
    Stat = 0,
    Read = 1,
    Write = 2,
}

/// <summary>Asks for a path in a task's container, like /containers/{id}/archive.</summary>
[MessagePackObject]
public sealed record ArchiveRequest
{
    [Key(0)]
    public string TaskId { get; init; } = "";

    [Key(1)]
    public ArchiveAction Action { get; init; }

    [Key(2)]
    public string Path { get; init; } = "";

    /// <summary>Whether a directory must not replace a file, nor a file a directory.</summary>
    [Key(3)]
    public bool KeepsKinds { get; init; }

    /// <summary>Whether the written files belong to the container's user.</summary>
    [Key(4)]
    public bool AsUser { get; init; }
}

/// <summary>The request in the first message, and then parts of the tar archive to write.</summary>
[MessagePackObject]
public sealed record ArchiveInput
{
    [Key(0)]
    public ArchiveRequest? Request { get; init; }

    [Key(1)]
    public byte[] Bytes { get; init; } = [];
}

/// <summary>The description of the path, a part of the tar archive that is read, or the engine's refusal.</summary>
[MessagePackObject]
public sealed record ArchiveOutput
{
    /// <summary>The path's description in the JSON of the API.</summary>
    [Key(0)]
    public byte[] Stat { get; init; } = [];

    [Key(1)]
    public byte[] Bytes { get; init; } = [];

    /// <summary>The HTTP status for <see cref="Error"/>, or 0.</summary>
    [Key(2)]
    public int ErrorStatus { get; init; }

    [Key(3)]
    public string Error { get; init; } = "";
}
