namespace Swarm.Manager.Forecasts.Rehearsals;

/// <summary>A clock that moves only when a rehearsal skips to its next deadline.</summary>
internal sealed class RehearsalClock(DateTimeOffset timeOfDay) : TimeProvider
{
    internal TimeSpan Elapsed { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => timeOfDay + Elapsed;
}
