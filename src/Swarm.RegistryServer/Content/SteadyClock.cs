namespace Swarm.RegistryServer.Content;

/// <summary>The time of day for the age of files. It follows a step forward only after a delay, so a step makes no new file old.</summary>
internal sealed class SteadyClock(TimeProvider time, TimeSpan delay)
{
    private (DateTimeOffset Time, long Stamp) _settled = Read(time),
        _recent = Read(time);

    /// <summary>Is not thread-safe.</summary>
    internal DateTimeOffset Now()
    {
        var now = Read(time);
        if (time.GetElapsedTime(_recent.Stamp, now.Stamp) >= delay)
        {
            (_settled, _recent) = (_recent, now);
        }

        return new[] { now.Time, _settled.Time + time.GetElapsedTime(_settled.Stamp, now.Stamp) }.Min();
    }

    private static (DateTimeOffset Time, long Stamp) Read(TimeProvider time) => (time.GetUtcNow(), time.GetTimestamp());
}
