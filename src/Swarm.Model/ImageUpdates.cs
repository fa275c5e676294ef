using MessagePack;

namespace Swarm.Model;

/// <summary>The state of a service that follows the tag of its image.</summary>
[MessagePackObject]
public sealed record ImageUpdates : VersionedRecord
{
    /// <summary>The latest automatic updates, oldest first. Only the last one can be in progress.</summary>
    [Key(0)]
    public ImmutableArray<ImageUpdate> History { get; init; } = [];

    /// <summary>Images (with digest) that were rolled back, oldest first. They are not tried again automatically.</summary>
    [Key(1)]
    public ImmutableArray<string> Rejected { get; init; } = [];

    /// <summary>The image that the tag meant at the last check, if the service does not use it; otherwise empty.</summary>
    [Key(2)]
    public string Available { get; init; } = "";

    /// <summary>Why the last check failed, or empty.</summary>
    [Key(3)]
    public string Problem { get; init; } = "";

    /// <summary>The tag, if it was last found among the managers' own images; otherwise empty.</summary>
    [Key(4)]
    public string ManagerTag { get; init; } = "";

    /// <summary>SHA-256 of the webhook's token, or empty if the service has no webhook.</summary>
    [Key(5)]
    public byte[] HookHash { get; init; } = [];
}

[MessagePackObject]
public sealed record ImageUpdate : VersionedRecord
{
    [Key(0)]
    public string From { get; init; } = "";

    [Key(1)]
    public string To { get; init; } = "";

    [Key(2)]
    public DateTimeOffset StartedAt { get; init; }

    [Key(3)]
    public DateTimeOffset? EndedAt { get; init; }

    [Key(4)]
    public ImageUpdateState State { get; init; }

    /// <summary>Why the update did not complete.</summary>
    [Key(5)]
    public string Message { get; init; } = "";

    /// <summary>Time that a new task may take until it runs. Only earlier versions read it here, and not in the spec.</summary>
    [Key(6)]
    public TimeSpan Timeout { get; init; }

    /// <summary>The platforms of <see cref="From"/>, for a rollback.</summary>
    [Key(7)]
    public ImmutableArray<Platform> FromPlatforms { get; init; } = [];
}

public enum ImageUpdateState : byte
{
    Updating = 0,
    Completed = 1,
    RolledBack = 2,

    /// <summary>A user chose another image before the update ended.</summary>
    Superseded = 3,
}
