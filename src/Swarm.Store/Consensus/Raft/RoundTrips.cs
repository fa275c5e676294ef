namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// The latest round trips to another manager. Their median is the distance, so a single slow reply has no effect. Until
/// there are enough measurements, the fastest one is used, because the first one includes the connection setup.
/// </summary>
internal sealed class RoundTrips
{
    /// <summary>Number of measurements kept. More than half must change before the median does.</summary>
    internal const int Samples = 5;

    private readonly Lock _lock = new();
    private readonly Queue<TimeSpan> _samples = new(Samples);

    /// <summary>Zero before the first measurement.</summary>
    internal TimeSpan Distance
    {
        get
        {
            lock (_lock)
            {
                return _samples.Order().ElementAtOrDefault(_samples.Count < Samples ? 0 : Samples / 2);
            }
        }
    }

    /// <summary>The second longest measurement, which a single slow one does not change either.</summary>
    internal TimeSpan High
    {
        get
        {
            lock (_lock)
            {
                return _samples.OrderDescending().ElementAtOrDefault(1);
            }
        }
    }

    internal void Add(TimeSpan sample)
    {
        lock (_lock)
        {
            if (_samples.Count == Samples)
            {
                _samples.Dequeue();
            }

            _samples.Enqueue(sample);
        }
    }
}
