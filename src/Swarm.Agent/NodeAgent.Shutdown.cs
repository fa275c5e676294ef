namespace Swarm.Agent;

public sealed partial class NodeAgent
{
    /// <summary>Time to reach a leader. Without a quorum there is none.</summary>
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Time for the managers to order the stops. They first let the proxies finish their requests, for up to 10 s.</summary>
    private static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan LastReportTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShutdownCheckInterval = TimeSpan.FromMilliseconds(20);

    private volatile bool _isShuttingDown;
    private volatile bool _hasAnnouncedShutdown;

    /// <summary>Begins to tell the managers that the machine shuts down. The first session after the boot takes that back.</summary>
    public void AnnounceShutdown()
    {
        _isShuttingDown = true;
        RestartSession();
    }

    /// <summary>Announces the shutdown, and waits a bounded time until the managers have taken the node's tasks out of service.</summary>
    /// <returns>Whether the managers did so in time.</returns>
    public async Task<bool> WithdrawAsync(CancellationToken cancellation)
    {
        AnnounceShutdown();
        return await HoldsWithinAsync(() => _hasAnnouncedShutdown, AnnounceTimeout, cancellation)
            && await HoldsWithinAsync(() => _tasks?.AreAllEnding != false, WithdrawTimeout, cancellation);
    }

    /// <summary>Stops all tasks of a machine that shuts down, with or without the managers' order.</summary>
    public Task StopTasksAsync(CancellationToken cancellation) => _tasks?.StopAllAsync(cancellation) ?? Task.CompletedTask;

    /// <summary>Waits a bounded time until the managers know how the tasks have ended.</summary>
    public Task SendLastReportsAsync(CancellationToken cancellation) =>
        HoldsWithinAsync(() => !_hasAnnouncedShutdown || _reporter.IsIdle, LastReportTimeout, cancellation);

    private async Task<bool> HoldsWithinAsync(Func<bool> condition, TimeSpan limit, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (!condition() && time.GetElapsedTime(start) < limit)
        {
            await Task.Delay(ShutdownCheckInterval, time, cancellation);
        }

        return condition();
    }
}
