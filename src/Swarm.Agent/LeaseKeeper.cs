using System.Collections.Concurrent;
using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>Passes the leases in the responses to heartbeats on to the containers. Only the loop of the heartbeats changes it.</summary>
internal sealed class LeaseKeeper(ITaskLeases containers, ConditionBoard conditions)
{
    private const string Topic = "lease";

    /// <summary>The length of the last lease that each task was given, or <c>null</c> if that is unknown.</summary>
    private readonly ConcurrentDictionary<string, TimeSpan?> _lengths = new(
        containers.List().ToDictionary(taskId => taskId, TimeSpan? (_) => null),
        StringComparer.Ordinal
    );

    /// <inheritdoc cref="HeartbeatRequest.Leases"/>
    internal ImmutableArray<TaskLease> Held =>
        [
            .. _lengths
                .OrderBy(lease => lease.Key, StringComparer.Ordinal)
                .Select(lease => new TaskLease { TaskId = lease.Key, Length = containers.IsEnforced(lease.Key) ? lease.Value : null }),
        ];

    internal bool MayHaveLease(string taskId) => _lengths.ContainsKey(taskId);

    /// <param name="askedAt">A time before the heartbeat was sent, so that a late response gives no additional time.</param>
    internal void Take(ImmutableArray<TaskLease> grants, TimeSpan askedAt)
    {
        foreach (var grant in grants.IsDefault ? [] : grants)
        {
            try
            {
                containers.Set(grant.TaskId, askedAt + grant.Length);
                conditions.Clear(Topic, grant.TaskId);
                _lengths[grant.TaskId] = grant.Length;
                if (grant.Length is null)
                {
                    _lengths.TryRemove(grant.TaskId, out _);
                }
            }
            catch (IOException error)
            {
                _lengths[grant.TaskId] = null;
                var message = $"cannot renew the lease of task {grant.TaskId}: {error.Message}";
                conditions.Raise(
                    Condition.Failure(Topic, grant.TaskId, message, "remove the cause; the task is killed when its lease ends")
                );
            }
        }
    }
}
