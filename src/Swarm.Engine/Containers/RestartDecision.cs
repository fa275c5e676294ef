using Swarm.Engine.Records;
using Swarm.Model;

namespace Swarm.Engine.Containers;

/// <summary>Decides whether and when a container is restarted.</summary>
internal static class RestartDecision
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(100),
        Longest = TimeSpan.FromMinutes(1),
        Stable = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the delay before the next start, or `null` if the container stays stopped. The delay doubles from 100 ms
    /// up to a minute, and is reset by a run of at least 10 s.
    /// </summary>
    /// <param name="last">Delay before the run that ended; zero if it was the first.</param>
    public static TimeSpan? DelayOf(Wire.RestartPolicy? policy, ContainerState ended, TimeSpan last)
    {
        if (!IsRestartWanted(policy, ended))
        {
            return null;
        }

        if (last == TimeSpan.Zero || ended.RunTime >= Stable)
        {
            return First;
        }

        return Backoff.Next(last, Longest);
    }

    /// <summary>
    /// Returns the delay before the next attempt after a refused restart, or `null` if there is no further attempt.
    /// </summary>
    /// <param name="refused">State whose restart count includes the refused attempt.</param>
    /// <param name="last">Delay before the refused attempt.</param>
    public static TimeSpan? DelayAfterRefusal(Wire.RestartPolicy? policy, ContainerState refused, TimeSpan last) =>
        !IsRestartWanted(policy, refused) ? null
        : last == TimeSpan.Zero ? First
        : Backoff.Next(last, Longest);

    /// <summary>
    /// Returns whether a stopped container is restarted when the daemon starts. It may have ended while no daemon was
    /// running.
    /// </summary>
    public static bool RestartsWithDaemon(Wire.RestartPolicy? policy, ContainerState state) =>
        state.StartedAt is not null && (policy?.Name == "always" || IsRestartWanted(policy, state));

    private static bool IsRestartWanted(Wire.RestartPolicy? policy, ContainerState ended) =>
        !ended.StoppedByUser
        && policy?.Name switch
        {
            "always" or "unless-stopped" => true,
            "on-failure" => ended.ExitCode != 0 && (policy.MaximumRetryCount == 0 || ended.RestartCount < policy.MaximumRetryCount),
            _ => false,
        };
}
