namespace Swarm.Model;

/// <summary>Counts durations in fixed buckets. Thread-safe; recording neither locks nor allocates.</summary>
public sealed class DurationHistogram
{
    // A span of constants would allocate at each use in a debug build.
    private static readonly double[] UpperBounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

    private readonly long[] _counts = new long[Bounds.Length + 1];
    private long _microseconds;

    /// <summary>Inclusive upper bounds in seconds: Prometheus' defaults, which Docker uses, and two more at each end.</summary>
    public static ReadOnlySpan<double> Bounds => UpperBounds;

    /// <summary>Sum of all durations in seconds.</summary>
    public double Seconds => Interlocked.Read(ref _microseconds) / 1e6;

    /// <summary>Counts a duration. A negative one, from a clock that was set back, counts as zero.</summary>
    public void Record(TimeSpan duration)
    {
        var index = Bounds.BinarySearch(duration.TotalSeconds);
        Interlocked.Increment(ref _counts[index < 0 ? ~index : index]);
        Interlocked.Add(ref _microseconds, Math.Max(0, duration.Ticks / TimeSpan.TicksPerMicrosecond));
    }

    /// <summary>Returns the number of durations up to each of <see cref="Bounds"/>, followed by the number of all.</summary>
    public long[] Cumulative()
    {
        var counts = new long[_counts.Length];
        long sum = 0;
        for (var i = 0; i < counts.Length; i++)
        {
            counts[i] = sum += Interlocked.Read(ref _counts[i]);
        }

        return counts;
    }
}
