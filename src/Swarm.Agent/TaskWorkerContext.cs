using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>Dependencies shared by all workers of a node.</summary>
internal sealed record TaskWorkerContext(
    ITaskExecutor Executor,
    IAgentJournal Journal,
    StatusReporter Reporter,
    SecretStore Secrets,
    NetworkApplier Networks,
    TimeProvider Time,
    ILogger Logger
)
{
    /// <summary>
    /// Maximum number of tasks that are prepared, started or removed at the same time. Stopping is unlimited, as it
    /// mostly waits for grace periods.
    /// </summary>
    internal const int Width = 8;

    internal static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(200);
    internal static readonly TimeSpan MaxRetry = TimeSpan.FromSeconds(10);

    internal ConditionBoard Conditions { get; init; } = new(Time);

    /// <summary><c>null</c> if the node does nothing without a leader.</summary>
    internal LeaderContact? Contact { get; init; }

    internal LeaseKeeper? Leases { get; init; }

    internal VolumeTurns Volumes { get; } = new();

    internal PortTurns Ports { get; } = new();

    internal PullTurns Pulls { get; } = new(Width);

    internal RankedSemaphore Prepares { get; } = new(Width);

    internal RankedSemaphore Starts { get; } = new(Width);

    internal RankedSemaphore Removes { get; } = new(Width);
}
