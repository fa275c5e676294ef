namespace Swarm.Model;

/// <summary>Paces the loops that look at something for as long as a daemon runs.</summary>
public static class Polls
{
    /// <summary>A timer may fire a little early, and its loop must not take the same moment for the next one.</summary>
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Waits until the monotonic clock shows the next multiple of the interval. So all such loops wake together, and waking is most of what
    /// they cost.
    /// </summary>
    public static Task NextPollAsync(this TimeProvider time, TimeSpan interval, CancellationToken cancellation) =>
        Task.Delay(time.UntilNextPoll(interval), time, cancellation);

    /// <summary>Returns the wait of <see cref="NextPollAsync"/>, for the first call of a periodic timer.</summary>
    public static TimeSpan UntilNextPoll(this TimeProvider time, TimeSpan interval)
    {
        var wait = interval - TimeSpan.FromTicks(time.GetElapsedTime(startingTimestamp: 0).Ticks % interval.Ticks);
        return wait < MinWait ? wait + interval : wait;
    }
}
