using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>
/// Reports task statuses to the managers. Keeps the latest unacknowledged status of each task; those that arrive during
/// a report form the next one.
/// </summary>
internal sealed class StatusReporter(IAgentJournal journal)
{
    /// <summary>Maximum number of statuses per report.</summary>
    private const int MaxReport = 512;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, SwarmTask> _pending = new(StringComparer.Ordinal);
    private readonly WakeUp _reported = new();

    /// <summary>Whether the managers have acknowledged all statuses.</summary>
    internal bool IsIdle => Take().Length == 0;

    /// <param name="task">The task with the agent's own status.</param>
    internal void Report(SwarmTask task)
    {
        lock (_lock)
        {
            _pending[task.Id] = _pending.GetValueOrDefault(task.Id) is { } newer && newer.Status.State > task.Status.State ? newer : task;
        }

        _reported.Set();
    }

    internal void Forget(string taskId)
    {
        lock (_lock)
        {
            _pending.Remove(taskId);
        }
    }

    /// <summary>
    /// Sends reports until cancelled or a call fails. Unacknowledged statuses are sent in the next session.
    /// </summary>
    internal async Task RunAsync(IDispatcherClient client, string sessionId, CancellationToken cancellation)
    {
        while (true)
        {
            var tasks = Take();
            if (tasks.Length == 0)
            {
                await _reported.WaitAndResetAsync(cancellation);
                continue;
            }

            // Persist final states before reporting them, so that a restarted agent never runs such a task again.
            journal.Update([.. tasks.Where(task => task.Status.State.IsTerminal())], durable: true);
            var updates = tasks.Select(task => new TaskStatusUpdate { TaskId = task.Id, Status = task.Status });
            await client.UpdateTaskStatusAsync(new UpdateTaskStatusRequest { SessionId = sessionId, Updates = [.. updates] }, cancellation);
            Acknowledge(tasks);
        }
    }

    private SwarmTask[] Take()
    {
        lock (_lock)
        {
            return [.. _pending.Values.Take(MaxReport)];
        }
    }

    private void Acknowledge(SwarmTask[] sent)
    {
        lock (_lock)
        {
            foreach (var task in sent)
            {
                if (_pending.TryGetValue(task.Id, out var latest) && ReferenceEquals(latest, task))
                {
                    _pending.Remove(task.Id);
                }
            }
        }
    }
}
