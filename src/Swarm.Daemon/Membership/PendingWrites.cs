using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Daemon.Membership;

/// <summary>
/// Retries writes of small files whose content this node also has in memory, such as manager addresses and trust roots.
/// A failed write stops nothing; the latest content of each file is retried until the disk accepts it.
/// </summary>
internal sealed partial class PendingWrites(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Action> _failed = new(StringComparer.Ordinal);
    private readonly WakeUp _wakeUp = new();

    internal ConditionBoard Conditions { get; init; } = new(time);

    /// <param name="file">Name of the file for the log.</param>
    /// <param name="write">Writes the current content. May run again later on another thread.</param>
    internal void Write(string file, Action write)
    {
        try
        {
            write();
            _failed.TryRemove(file, out _);
            Conditions.Clear("storage", file);
        }
        catch (IOException failure)
        {
            ScheduleRetry(file, write, failure);
        }
    }

    /// <summary>Schedules a retry of a write that has already failed.</summary>
    internal void ScheduleRetry(string file, Action write, IOException failure)
    {
        if (!_failed.ContainsKey(file))
        {
            LogRefused(file, failure.Message);
        }

        _failed[file] = write;
        Conditions.Raise(Condition.OfWrite(file, failure.Message));
        _wakeUp.Set();
    }

    /// <summary>Retries failed writes until cancelled.</summary>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _wakeUp.WaitAndResetAsync(cancellation);
            await Task.Delay(RetryInterval, time, cancellation);
            foreach (var (file, write) in _failed)
            {
                Write(file, write);
            }
        }
    }

    [LoggerMessage(131, LogLevel.Warning, "Could not write {File}; retrying: {Reason}")]
    private partial void LogRefused(string file, string reason);
}
