namespace Swarm.Engine.Volumes.Transfer;

/// <summary>The moment at which a pass began to settle a tree. Only a file that has not changed since then has a reliable stamp.</summary>
/// <param name="clock">The kernel's clock, from which files have their times.</param>
internal sealed class SettlingTime(TimeProvider clock)
{
    private readonly long _began = clock.GetTimestamp();
    private DateTimeOffset _moment = clock.GetUtcNow();

    /// <param name="seconds">The time of a file's last change, in seconds since 1970.</param>
    internal bool IsAfter(long seconds)
    {
        // Once the clock has been set back, a new change has an old time.
        if (clock.GetUtcNow() - clock.GetElapsedTime(_began) is var byPresentClock && byPresentClock < _moment)
        {
            _moment = byPresentClock;
        }

        return seconds < (_moment - TreeSender.StampResolution).ToUnixTimeSeconds();
    }
}
