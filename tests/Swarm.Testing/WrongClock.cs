namespace Swarm.Testing;

/// <summary>The clock of one machine. Its time of day can be wrong and can jump, while its timers and timestamps are right.</summary>
/// <param name="error">How far it is ahead at present.</param>
public sealed class WrongClock(TimeProvider right, Func<TimeSpan> error) : TimeProvider
{
    public override long TimestampFrequency => right.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => right.GetUtcNow() + error();

    public override long GetTimestamp() => right.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        right.CreateTimer(callback, state, dueTime, period);
}
