using Swarm.Model;

namespace Swarm.Store;

/// <summary>
/// Tells the store's time on one manager: the latest time that it has learned of, and what its monotonic clock has measured since.
/// The time of day only gives an empty store its beginning (docs/architecture/store.md). Thread-safe.
/// </summary>
internal sealed class StoreClock(TimeProvider time)
{
    private readonly Lock _lock = new();
    private (DateTimeOffset Time, long Timestamp)? _known;

    internal DateTimeOffset Now
    {
        get
        {
            using var scope = _lock.EnterScope();
            if (_known is { } known)
            {
                return known.Time + time.GetElapsedTime(known.Timestamp);
            }

            return time.GetUtcNow() - Thresholds.Current.StoreLag;
        }
    }

    /// <summary>How far this machine's time of day is ahead.</summary>
    internal TimeSpan Offset => time.GetUtcNow() - Now;

    /// <summary>Learns that a time has passed, perhaps long ago.</summary>
    internal void Reach(DateTimeOffset past)
    {
        using var scope = _lock.EnterScope();
        if (past != default && (_known is null || past > Now))
        {
            Set(past);
        }
    }

    internal void Set(DateTimeOffset now)
    {
        using var scope = _lock.EnterScope();
        _known = (now, time.GetTimestamp());
    }
}
