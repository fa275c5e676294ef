using System.Collections.Concurrent;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Monitoring;

/// <summary>
/// Counts what happens to tasks, from the commits that this manager applies. Durations are differences between the times of
/// commits, so the clocks of workers do not matter. One loop writes; any thread may read.
/// </summary>
public sealed class TaskStatistics
{
    private readonly ConcurrentDictionary<string, long> _restarts = new(StringComparer.Ordinal);

    /// <summary>Time from the creation of a task until the scheduler has assigned it to a node.</summary>
    public DurationHistogram Placement { get; } = new();

    /// <summary>Time from the creation of a task until it runs.</summary>
    public DurationHistogram Start { get; } = new();

    public long RestartsOf(string serviceId) => _restarts.GetValueOrDefault(serviceId);

    public async Task RunAsync(IObjectStore store, CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        ForgetRemoved(feed.View);
        await feed.FollowAsync(Count, Resume, cancellation);
    }

    /// <summary>Counts what the tasks still show. The states that they passed within the gap stay uncounted.</summary>
    private void Resume(StoreGap gap)
    {
        Count(new StoreCommit(gap.View, [.. gap.ChangesOf(view => view.Tasks)]));
        ForgetRemoved(gap.View);
    }

    private void ForgetRemoved(StoreView view)
    {
        foreach (var id in _restarts.Keys.Where(id => view.Services.Find(id) is null))
        {
            _restarts.TryRemove(id, out _);
        }
    }

    internal void Count(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Old, change.New)
            {
                case (Service removed, null):
                    _restarts.TryRemove(removed.Id, out _);
                    break;
                case (null, SwarmTask { Restarts: > 0 } task):
                    _restarts[task.ServiceId] = RestartsOf(task.ServiceId) + 1;
                    break;
                case (SwarmTask old, SwarmTask { Spec.Attached: null } task) when old.Status.State != task.Status.State:
                    var histogram = task.Status.State switch
                    {
                        TaskState.Assigned => Placement,
                        TaskState.Running => Start,
                        _ => null,
                    };
                    histogram?.Record(task.Meta.UpdatedAt - task.Meta.CreatedAt);
                    break;
            }
        }
    }
}
