using Swarm.Model;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>
/// Counts the crashes of a slot that are too far apart for a crash loop. <see cref="SwarmTask.Restarts"/> cannot tell, because it also
/// counts reboots and what happened long ago.
/// </summary>
internal static class LateCrashes
{
    /// <summary>A run this long ends the series. It exceeds a day, so that a crash every night is one series.</summary>
    internal static readonly TimeSpan Calm = TimeSpan.FromDays(2);

    /// <summary>Crashes after shorter runs are a loop, or flap.</summary>
    private static readonly TimeSpan LongRun = TimeSpan.FromMinutes(10);

    /// <summary>Returns the length of the series after a task has ended by itself.</summary>
    internal static int After(SwarmTask ended)
    {
        if (ended.Status is { IsExitUnknown: true } or { State: TaskState.Complete })
        {
            return 0;
        }

        var earlier = ended.Uptime < Calm ? ended.EarlierEnd?.LateCrashes ?? 0 : 0;
        return ended.Uptime < LongRun ? earlier : earlier + 1;
    }
}
