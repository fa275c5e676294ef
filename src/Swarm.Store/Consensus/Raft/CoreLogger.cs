using System.Text.RegularExpressions;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Writes the log messages of the Raft core. In every round, up to 20 times a second, the core reports that a distant
/// or slow member is behind. That message is logged at most once a minute. Its changes of state are for debugging only, because
/// <see cref="ElectionLog"/> and <see cref="LeadershipTracker"/> report them with their reasons.
/// </summary>
internal sealed partial class CoreLogger(ILogger target, TimeProvider time) : ILogger
{
    /// <summary>DotNext's event "Cluster member is too far behind the leader".</summary>
    internal const int SlowMember = 74044;

    /// <summary>DotNext's event "Replication is failed", with which the leader searches for the end of each new follower's log.</summary>
    private const int SearchesLog = 74015;
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private long? _written;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => target.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => target.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (eventId.Id == SlowMember)
        {
            // Only the core's heartbeat loop reports this, so there is one writer.
            if (_written is { } last && time.GetElapsedTime(last) < Interval)
            {
                return;
            }

            _written = time.GetTimestamp();
        }

        // The core reports it as an error when a change of its role or its members ends an election or a round.
        var isInterrupted = exception is OperationCanceledException or ObjectDisposedException or NotLeaderException;
        var isRoutine = logLevel == LogLevel.Information || eventId.Id == SearchesLog;
        var level = isInterrupted || isRoutine ? LogLevel.Debug : logLevel;
        if (target.IsEnabled(level))
        {
            target.Log(level, eventId, state, exception, (values, failure) => Member().Replace(formatter(values, failure), "$1"));
        }
    }

    /// <summary>Matches a <see cref="NodeEndPoint"/> as .NET prints it.</summary>
    [GeneratedRegex(@"Unspecified/(\w+):0")]
    private static partial Regex Member();
}
