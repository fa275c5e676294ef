using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>
/// Tracks recent task failures on a node. Rebuilt from the tasks in the store, so that a new leader has the same
/// information.
/// </summary>
internal sealed class RecentFailures
{
    /// <summary>
    /// Number of failures within <see cref="Window"/>, for the same service and spec, after which the node counts as
    /// faulty for them.
    /// </summary>
    internal const int FaultyAfter = 5;

    /// <summary>
    /// Maximum number of tracked specs. Beyond it, those without a failure in the window are dropped.
    /// </summary>
    private const int MaxSpecs = 256;

    internal static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Times of the latest failures by spec, oldest first, by the managers' clock, since the clocks of nodes may differ
    /// by hours.
    /// </summary>
    private readonly Dictionary<(string ServiceId, long SpecVersion), List<DateTimeOffset>> _failures = [];

    /// <summary>How long one rejection counts. It says more about the node than a program's exit does.</summary>
    private static readonly TimeSpan RejectionWindow = TimeSpan.FromMinutes(1);

    /// <summary>The time of the latest rejection, by spec.</summary>
    private readonly Dictionary<(string ServiceId, long SpecVersion), DateTimeOffset> _rejections = [];

    internal void Add(SwarmTask task)
    {
        var key = (task.ServiceId, task.SpecVersion);
        if (!_failures.TryGetValue(key, out var times))
        {
            Forget(task.Meta.UpdatedAt);
            _failures[key] = times = new List<DateTimeOffset>(FaultyAfter);
        }

        if (task.Status.State == TaskState.Rejected && task.Meta.UpdatedAt > _rejections.GetValueOrDefault(key))
        {
            _rejections[key] = task.Meta.UpdatedAt;
        }

        times.Add(task.Meta.UpdatedAt);
        times.Sort();
        if (times.Count > FaultyAfter)
        {
            times.RemoveAt(0);
        }
    }

    /// <summary>Returns whether tasks of this service and spec keep failing on the node.</summary>
    internal bool KeepsFailing(SwarmTask task, DateTimeOffset now) =>
        _failures.Count > 0
        && _failures.TryGetValue((task.ServiceId, task.SpecVersion), out var times)
        && times.Count == FaultyAfter
        && times[0] > now - Window;

    internal bool HasRejected(SwarmTask task, DateTimeOffset now) =>
        _rejections.TryGetValue((task.ServiceId, task.SpecVersion), out var last) && last > now - RejectionWindow;

    private void Forget(DateTimeOffset now)
    {
        if (_failures.Count < MaxSpecs)
        {
            return;
        }

        foreach (var (key, times) in _failures)
        {
            if (times[^1] <= now - Window)
            {
                _failures.Remove(key);
                _rejections.Remove(key);
            }
        }
    }
}
