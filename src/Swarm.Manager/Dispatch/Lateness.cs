namespace Swarm.Manager.Dispatch;

/// <summary>
/// Remembers how late nodes and the leader itself have recently been, to tell a busy node from a dead one. A machine that
/// dies was punctual until then, and so are the others. Overload delays heartbeats before it interrupts them. Thread-safe.
/// </summary>
internal sealed class Lateness(TimeProvider time)
{
    /// <summary>The next delay may be this many times as long as the recent ones.</summary>
    private const int Factor = 4;

    /// <summary>Delays up to this one also occur on a healthy cluster.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxAllowance = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Queue<Delay> _delays = new();

    internal void RecordNode(string nodeId, TimeSpan delay) => Record(nodeId, delay);

    /// <summary>Records a delay of the leader, during which it could not hear any node.</summary>
    internal void RecordLeader(TimeSpan delay) => Record(null, delay);

    /// <summary>
    /// Returns the time that a silent node gets in addition to its grace period. The delays of the slowest other node do not
    /// count, so that one slow machine does not hide the death of another.
    /// </summary>
    internal TimeSpan AllowanceFor(string nodeId)
    {
        lock (_lock)
        {
            Forget();
            var slowest = _delays.Where(delay => delay.NodeId is not null && delay.NodeId != nodeId).MaxBy(delay => delay.Excess)?.NodeId;
            var excess = _delays.Where(delay => delay.NodeId is null || delay.NodeId != slowest).MaxBy(delay => delay.Excess)?.Excess;
            var allowance = Factor * (excess ?? TimeSpan.Zero);
            return allowance < MaxAllowance ? allowance : MaxAllowance;
        }
    }

    private void Record(string? nodeId, TimeSpan delay)
    {
        if (delay <= Tolerance)
        {
            return;
        }

        lock (_lock)
        {
            Forget();
            _delays.Enqueue(new Delay(nodeId, delay - Tolerance, time.GetTimestamp()));
        }
    }

    private void Forget()
    {
        while (_delays.TryPeek(out var oldest) && time.GetElapsedTime(oldest.At) >= Memory)
        {
            _delays.Dequeue();
        }
    }

    /// <param name="NodeId"><c>null</c> for the leader.</param>
    private sealed record Delay(string? NodeId, TimeSpan Excess, long At);
}
