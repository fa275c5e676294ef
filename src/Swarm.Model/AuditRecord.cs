using MessagePack;

namespace Swarm.Model;

/// <summary>Something that a client did on a node, or tried to do. It never contains a secret.</summary>
[MessagePackObject]
public sealed record AuditRecord : VersionedRecord
{
    /// <summary>A request is recorded when it begins, and again with its result. Both records have the same ID.</summary>
    [Key(0)]
    public string Id { get; init; } = "";

    /// <summary>When it began.</summary>
    [Key(1)]
    public DateTimeOffset Time { get; init; }

    [Key(2)]
    public string Who { get; init; } = "";

    [Key(3)]
    public string From { get; init; } = "";

    [Key(4)]
    public string Action { get; init; } = "";

    /// <summary>The objects concerned, as NAME=VALUE separated by spaces.</summary>
    [Key(5)]
    public string Details { get; init; } = "";

    /// <summary>Empty while the request runs, and if the daemon ended meanwhile.</summary>
    [Key(6)]
    public string Result { get; init; } = "";
}

/// <summary>Selects the newest records of a period.</summary>
[MessagePackObject]
public sealed record AuditQuery : VersionedRecord
{
    public const int DefaultLimit = 1000,
        MaxLimit = 10_000;

    [Key(0)]
    public DateTimeOffset? Since { get; init; }

    [Key(1)]
    public DateTimeOffset? Until { get; init; }

    [Key(2)]
    public int Limit { get; init; } = DefaultLimit;
}
