using Swarm.Model;

namespace Swarm.Daemon.Managers;

/// <summary>Attributes of a service's update event that say what the managers did on their own.</summary>
internal static class AutomationEvents
{
    internal static IEnumerable<(string Key, string Value)> Of(Service old, Service now)
    {
        if (now.UpdateStatus is { } status && status.Message != old.UpdateStatus?.Message)
        {
            yield return ("updatemessage", status.Message);
        }

        // One write can end a run and start the next.
        foreach (var run in (now.Cron?.Runs ?? []).Except(old.Cron?.Runs ?? []))
        {
            yield return ($"cron.{run.State.ToString().ToLowerInvariant()}", $"{run.DueAt.UtcDateTime:s}Z {run.Message}".TrimEnd());
        }

        if (now.Scale is { } scale && scale.At != old.Scale?.At)
        {
            yield return ("scale.reason", scale.Reason);
        }

        if (now.ImageUpdates is { Problem.Length: > 0 } updates && updates.Problem != old.ImageUpdates?.Problem)
        {
            yield return ("autoupdate.problem", updates.Problem);
        }
    }
}
