using Swarm.Model;

namespace Swarm.Agent;

/// <summary>
/// Orders the tasks of services that swap host ports. The scheduler assigns their successors while the ports are still held, and each
/// service is updated by itself, so only the node sees both sides.
/// </summary>
internal sealed class PortTurns
{
    private readonly Lock _lock = new();
    private readonly List<TaskWorker> _prepared = [];
    private readonly List<TaskWorker> _holders = [];
    private Latch _changed = new();

    /// <summary>Registers a task whose container runs, or is about to.</summary>
    internal void Hold(TaskWorker worker) => Change(() => _holders.Add(worker));

    internal void Leave(TaskWorker worker) =>
        Change(() =>
        {
            _prepared.Remove(worker);
            _holders.Remove(worker);
        });

    /// <summary>
    /// Registers a prepared task, and completes when each holder of its ports has a prepared successor. Until then the task must not
    /// be Ready, or its predecessor would be stopped for a port that may never be free.
    /// </summary>
    /// <param name="waiting">Receives the task that it waits for.</param>
    internal Task WaitForSuccessorsAsync(TaskWorker worker, Action<SwarmTask> waiting, CancellationToken cancellation)
    {
        Change(() => _prepared.Add(worker));
        return WaitAsync(worker.Task, holder => !_prepared.Exists(next => next.Task.PredecessorId == holder.Id), waiting, cancellation);
    }

    /// <summary>Completes when the task's ports are free, and registers it as their holder.</summary>
    internal async Task EnterAsync(TaskWorker worker, Action<SwarmTask> waiting, CancellationToken cancellation)
    {
        await WaitAsync(worker.Task, blocks: _ => true, waiting, cancellation);
        Hold(worker);
    }

    private async Task WaitAsync(SwarmTask task, Func<SwarmTask, bool> blocks, Action<SwarmTask> waiting, CancellationToken cancellation)
    {
        while (true)
        {
            TaskWorker? holder;
            Latch changed;
            lock (_lock)
            {
                holder = _holders.Find(other => task.Status.SharesHostPortWith(other.Task.Status) && blocks(other.Task));
                changed = _changed;
            }

            if (holder is null)
            {
                return;
            }

            waiting(holder.Task);
            await changed.WaitAsync(cancellation);
        }
    }

    private void Change(Action change)
    {
        Latch waiters;
        lock (_lock)
        {
            change();
            (waiters, _changed) = (_changed, new Latch());
        }

        waiters.Open();
    }
}
