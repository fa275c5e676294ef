namespace Swarm.Store;

/// <summary>
/// Decides when the readers of watches wake. A manager has dozens, and waking all of them costs a fifth of a write. So they wake at once
/// for a chain of commits, such as the start of a task, but only once in an <see cref="Interval"/> while commits keep coming faster.
/// Not thread-safe.
/// </summary>
internal sealed class WakePace(TimeProvider time)
{
    /// <summary>This many wakings in a row may come at any speed.</summary>
    internal const int Burst = 32;

    internal static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(4);

    /// <summary>When the wakings so far would have ended, if each had waited for its interval.</summary>
    private TimeSpan _pacedEnd;

    /// <summary>Counts a waking, and returns how long it must wait.</summary>
    internal TimeSpan Next()
    {
        var now = time.GetElapsedTime(startingTimestamp: 0);
        _pacedEnd = (_pacedEnd > now ? _pacedEnd : now) + Interval;
        var wait = _pacedEnd - now - (Burst * Interval);
        return wait > TimeSpan.Zero ? wait : TimeSpan.Zero;
    }
}
