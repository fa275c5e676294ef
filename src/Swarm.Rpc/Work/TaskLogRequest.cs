using MessagePack;

namespace Swarm.Rpc.Work;

[MessagePackObject]
public sealed record TaskLogRequest
{
    [Key(0)]
    public string TaskId { get; init; } = "";

    [Key(1)]
    public bool Stdout { get; init; }

    [Key(2)]
    public bool Stderr { get; init; }

    [Key(3)]
    public bool Follow { get; init; }

    [Key(4)]
    public DateTimeOffset? Since { get; init; }

    [Key(5)]
    public DateTimeOffset? Until { get; init; }

    /// <summary>Limits the output to the last lines; <c>null</c> returns all.</summary>
    [Key(6)]
    public int? Tail { get; init; }
}

[MessagePackObject]
public sealed record LogBatch
{
    /// <summary>Size of the lines in bytes at which a batch is sent.</summary>
    public const int TargetSize = 64 * 1024;

    /// <summary>The lines in the format of <see cref="LogLines"/>.</summary>
    [Key(0)]
    public byte[] Lines { get; init; } = [];

    /// <summary>Whether all lines that existed at the time of the request have been sent. Later ones are new.</summary>
    [Key(1)]
    public bool IsCaughtUp { get; init; }

    /// <summary>Reserves its key. No node sets or reads it.</summary>
    [Key(2)]
    public DateTimeOffset? LastTime { get; init; }

    /// <summary>
    /// The labels and variables in the container's log records, as URL-encoded NAME=VALUE pairs with commas between them. They
    /// are the same for all lines, so only the first batch with such a line has them; <c>null</c> in other batches.
    /// </summary>
    [Key(3)]
    public string? Attributes { get; init; }
}
