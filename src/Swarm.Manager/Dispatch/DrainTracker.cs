using System.Collections.Concurrent;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Delays the stop of a task until all nodes in its networks have acknowledged tables in which it no longer serves, so
/// that no new connection reaches a stopping task. Gives up on silent nodes after <see cref="Timeout"/>.
/// </summary>
internal sealed class DrainTracker(SessionTable sessions, TimeProvider time)
{
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>The timeout for tasks of sites. Nodes acknowledge once their proxy's requests to the task have ended.</summary>
    internal static readonly TimeSpan SiteTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Drain> _drains = new(StringComparer.Ordinal);

    /// <param name="snapshot">The current snapshot, in which the task no longer serves.</param>
    internal bool MayStop(SwarmTask task, NetworkSnapshot snapshot)
    {
        var drain = _drains.GetOrAdd(task.Id, _ => Begin(task, snapshot));
        var elapsed = time.GetElapsedTime(drain.Since);
        if (elapsed < drain.Grace && HasRequests(task.Id, snapshot.View))
        {
            return false;
        }

        return elapsed >= drain.Timeout || drain.Networks.All(one => IsAcknowledged(one.NetworkId, one.Index, snapshot));
    }

    /// <summary>Returns the time until the next limit of one of the given tasks, or <c>null</c> if none is waiting.</summary>
    internal TimeSpan? TimeUntilForcedStop(IEnumerable<string> tasks) =>
        tasks.Select(_drains.GetValueOrDefault).OfType<Drain>().Select(TimeSpan? (drain) => TimeLeft(drain)).Min();

    /// <summary>Removes a task that has been told to stop or no longer exists.</summary>
    internal void Forget(string taskId) => _drains.TryRemove(taskId, out _);

    private Drain Begin(SwarmTask task, NetworkSnapshot snapshot)
    {
        var service = snapshot.View.Services.Find(task.ServiceId);
        var isSite = service is { PendingDelete: false } && SiteLabels.Find(service.Spec) is not null;
        var tables = task.Networks.Select(attachment => snapshot.ByNetwork.GetValueOrDefault(attachment.NetworkId)).OfType<NetworkTable>();
        return new Drain(
            time.GetTimestamp(),
            isSite ? SiteTimeout : Timeout,
            isSite ? task.Spec.Container.StopGracePeriod ?? TimeSpan.Zero : TimeSpan.Zero,
            [.. tables.Select(table => (table.Network.Id, table.Index))]
        );
    }

    /// <summary>A long grace period is waited for in steps, because a timer cannot run for years.</summary>
    private TimeSpan TimeLeft(Drain drain)
    {
        var elapsed = time.GetElapsedTime(drain.Since);
        var left = (elapsed < drain.Timeout ? drain.Timeout : drain.Grace) - elapsed;
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, SiteTimeout.Ticks));
    }

    private bool HasRequests(string taskId, StoreView view) =>
        sessions.All.Any(session => session.BusyTasks.Contains(taskId) && !NodeHealth.IsLost(view.Nodes.Find(session.NodeId)));

    private bool IsAcknowledged(string networkId, long index, NetworkSnapshot snapshot) =>
        snapshot.ByNetwork.GetValueOrDefault(networkId) is not { } table
        || table.Peers.Keys.All(nodeId => HasAcknowledged(nodeId, index, snapshot.View));

    /// <summary>
    /// Returns whether the node can no longer send new connections to the task. A node that is not Down may still do
    /// so, even if it has not registered with this leader yet.
    /// </summary>
    private bool HasAcknowledged(string nodeId, long index, StoreView view) =>
        view.Nodes.Find(nodeId) is null or { Status.State: NodeState.Down or NodeState.Unknown }
        || sessions.Find(nodeId)?.Acknowledged >= index;

    /// <param name="Since">Timestamp of the first request to stop the task.</param>
    /// <param name="Grace">How long the task waits while a proxy reports requests to it, also beyond the timeout.</param>
    /// <param name="Networks">
    /// The task's networks, each with the index of the first table in which the task no longer serves, or of a later
    /// one.
    /// </param>
    private sealed record Drain(long Since, TimeSpan Timeout, TimeSpan Grace, List<(string NetworkId, long Index)> Networks);
}
