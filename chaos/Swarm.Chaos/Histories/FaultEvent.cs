namespace Swarm.Chaos.Histories;

/// <summary>A fault as it happened during the run.</summary>
/// <param name="Number">The number of the planned fault.</param>
/// <param name="What">What was done, or the reason why the fault was skipped.</param>
/// <param name="Start">The start, relative to the start of the run.</param>
/// <param name="End">The time at which the fault was undone.</param>
/// <param name="OutOfTouch">
/// The nodes that may have missed changes, or learned of them late, while the fault lasted. <c>null</c> means all
/// nodes.
/// </param>
/// <param name="Error">
/// The error that occurred while the fault was injected or undone. The final repair has to deal with the consequences.
/// </param>
public sealed record FaultEvent(
    int Number,
    string Kind,
    string What,
    TimeSpan Start,
    TimeSpan End,
    bool Skipped,
    string? Error,
    IReadOnlyList<string>? OutOfTouch = null
)
{
    /// <summary>The services of the application whose tasks were hit.</summary>
    public IReadOnlyList<ServiceHit> Hits { get; init; } = [];

    /// <summary>Indicates that the fault hit containers, not nodes or their network.</summary>
    public bool IsOnTasks { get; init; }

    /// <summary>A target for a scenario that hits the same, such as "node of db.1".</summary>
    public string? Target { get; init; }

    /// <summary>Why the application cannot have felt it, such as "it matched no packet". <c>null</c> if it can have.</summary>
    public string? Unfelt { get; init; }

    /// <summary>When the period began that proved the application's recovery. <c>null</c> if there was none.</summary>
    public TimeSpan? Recovered { get; init; }

    /// <summary>Indicates that the lab failed while it applied or undid the fault, which may therefore have lasted longer.</summary>
    internal bool IsUnended { get; init; }

    /// <summary>Indicates an update to another version of the application, or its rollback.</summary>
    internal bool ChangesVersion { get; init; }

    /// <summary>The services that listen on a port and got another version. Only their absence can make a request fail.</summary>
    internal IReadOnlyList<string> ReplacedServers { get; init; } = [];

    /// <summary>Why the application did not reach that version, or <c>null</c>.</summary>
    internal string? Failure { get; init; }

    /// <summary>The time that the lab took to undo it, as by starting a node. It depends on this machine.</summary>
    internal TimeSpan Undoing { get; init; }

    /// <summary>What it has waited for in vain, such as a failover, with the reason.</summary>
    internal IReadOnlyList<string> Gaps { get; init; } = [];

    /// <summary>Indicates a version that has replaced no task. Its jobs may affect all, so they count as tested.</summary>
    internal bool SparesTasks { get; init; }

    /// <summary>The nodes that it hit.</summary>
    internal IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>The services at the other end of the links that it hit.</summary>
    internal IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>Indicates that only the scenario's author knows what it hit.</summary>
    internal bool IsOpaque { get; init; }

    /// <summary>Indicates that the run proves as much without it.</summary>
    internal bool IsOptional { get; init; }

    /// <summary>The services that were killed and started again while it lasted, separated by commas, or <c>null</c>.</summary>
    internal string? Restarted { get; init; }

    /// <summary>Indicates the kill of such services, which has the number of that fault.</summary>
    internal bool IsRestart { get; init; }

    /// <summary>Whether it can be the cause of anything, or excuse it.</summary>
    internal bool HadEffect => !Skipped && Unfelt is null;

    /// <summary>Whether it has happened as planned, and can have had an effect.</summary>
    internal bool WasFelt => HadEffect && Error is null;

    /// <summary>Whether a period touches the time from the fault's start to the recovery.</summary>
    internal bool Disturbs(TimeSpan from, TimeSpan to) => HadEffect && Start <= to && from <= (Recovered ?? TimeSpan.MaxValue);
}
