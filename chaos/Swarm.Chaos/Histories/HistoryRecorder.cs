using System.Collections.Concurrent;

namespace Swarm.Chaos.Histories;

/// <summary>Records the operations of all clients on a common clock. Thread-safe.</summary>
/// <param name="lead">The time until the clock shows zero. It is negative before.</param>
public sealed class HistoryRecorder(TimeProvider time, TimeSpan lead = default)
{
    private readonly long _start = time.GetTimestamp();
    private readonly ConcurrentQueue<Operation> _operations = new();

    /// <summary>Monotonic time. A run sets it to zero when the first fault may happen.</summary>
    public TimeSpan Now => time.GetElapsedTime(_start) - lead;

    /// <summary>Wall-clock time at which <see cref="Now"/> was zero. Relates timestamps in daemon logs to the run.</summary>
    public DateTimeOffset StartedAt { get; } = time.GetUtcNow() + lead;

    public void Add(Operation operation) => _operations.Enqueue(operation);

    /// <summary>Returns the recorded operations, ordered by invocation time.</summary>
    public IReadOnlyList<Operation> Operations() => [.. _operations.OrderBy(o => o.Invoked)];

    /// <summary>Returns the operations that began at or after a moment, in any order.</summary>
    internal IEnumerable<Operation> Since(TimeSpan moment) => _operations.Where(operation => operation.Invoked >= moment);
}
