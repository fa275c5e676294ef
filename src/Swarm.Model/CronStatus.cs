using MessagePack;

namespace Swarm.Model;

/// <summary>What the schedule of a service has done so far.</summary>
[MessagePackObject]
public sealed record CronStatus : VersionedRecord
{
    /// <summary>The expression and time zone to which <see cref="HandledUntil"/> applies.</summary>
    [Key(0)]
    public string Schedule { get; init; } = "";

    /// <summary>No time of the schedule up to this one starts a run any more.</summary>
    [Key(1)]
    public DateTimeOffset HandledUntil { get; init; }

    /// <summary>The latest runs, oldest first. At most one is running, and at most one is queued.</summary>
    [Key(2)]
    public ImmutableArray<CronRun> Runs { get; init; } = [];

    /// <summary>Why the leader cannot follow the schedule, or empty.</summary>
    [Key(3)]
    public string Problem { get; init; } = "";

    /// <summary>The latest run that did not succeed, until another does. It may have left <see cref="Runs"/>.</summary>
    [Key(4)]
    public CronRun? Unmet { get; init; }
}

[MessagePackObject]
public sealed record CronRun : VersionedRecord
{
    /// <summary>The time of the schedule, or of the request for a manual run.</summary>
    [Key(0)]
    public DateTimeOffset DueAt { get; init; }

    [Key(1)]
    public DateTimeOffset? StartedAt { get; init; }

    [Key(2)]
    public DateTimeOffset? EndedAt { get; init; }

    [Key(3)]
    public CronRunState State { get; init; }

    /// <summary>The <see cref="JobStatus.Iteration"/> of a job's run, or the <see cref="TaskSpec.ForceUpdate"/> of a restart.</summary>
    [Key(4)]
    public long Iteration { get; init; }

    [Key(5)]
    public bool IsManual { get; init; }

    /// <summary>Why the run failed or did not start.</summary>
    [Key(6)]
    public string Message { get; init; } = "";
}

public enum CronRunState : byte
{
    Queued = 0,
    Running = 1,
    Succeeded = 2,
    Failed = 3,
    Replaced = 4,
    Skipped = 5,
    Missed = 6,
}
