using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>Manages the node's tasks and their workers. Only the session's loop applies assignments.</summary>
internal sealed partial class TaskTable(TaskWorkerContext context, ILogger logger)
{
    /// <summary>Time that a leaving node waits for its tasks beyond their grace periods.</summary>
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A longer grace period is not awaited by a leaving node.</summary>
    private static readonly TimeSpan MaxGracePeriod = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Lock _applying = context.Volumes.Applying;
    private readonly Dictionary<string, TaskWorker> _workers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Task> _runs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, RecoveredTask> _found = new(StringComparer.Ordinal);
    private readonly ILogger _logger = logger;
    private CancellationToken _daemonStopping;
    private bool _leaving;

    /// <summary>Resumes the tasks found in the journal and on the node, before any manager responds.</summary>
    internal async Task AdoptAsync(CancellationToken daemonStopping)
    {
        _daemonStopping = daemonStopping;
        foreach (var found in await context.Executor.ListAsync(daemonStopping))
        {
            _found[found.TaskId] = found;
        }

        lock (_applying)
        {
            foreach (var task in context.Journal.Load())
            {
                Begin(task, daemonStopping);
            }
        }
    }

    /// <summary>
    /// Stores assignments durably and then acts on them. If the disk is full, new tasks are rejected, but tasks can
    /// still be stopped and removed.
    /// </summary>
    /// <param name="recoveries">The leader's <see cref="Cluster.Recoveries"/>.</param>
    internal void Apply(Assignments assignments, long recoveries, CancellationToken daemonStopping)
    {
        lock (_applying)
        {
            if (!_leaving)
            {
                ApplyLocked(assignments, recoveries, daemonStopping);
            }
        }
    }

    /// <summary>
    /// Stops and removes all tasks, and accepts no others, because the node leaves the cluster. It gives up on a container that the
    /// kernel does not release, whose worker would retry for ever.
    /// </summary>
    internal async Task RemoveAllAsync(CancellationToken cancellation)
    {
        TimeSpan grace;
        lock (_applying)
        {
            _leaving = true;
            grace = Known()
                .Select(id => Find(id)?.Task.Spec.Container.StopGracePeriod ?? TaskDefaults.StopGracePeriod)
                .Append(TimeSpan.Zero)
                .Max();
            foreach (var id in Known())
            {
                Forget(id, _daemonStopping);
            }
        }

        try
        {
            await DrainAsync().WaitAsync((grace < MaxGracePeriod ? grace : MaxGracePeriod) + RemovalTimeout, context.Time, cancellation);
        }
        catch (TimeoutException)
        {
            LogNotRemoved(string.Join(", ", Known()));
        }
    }

    internal IEnumerable<UnknownBind> UnknownBinds => Known().SelectMany(id => Find(id)?.UnknownBinds ?? []);

    /// <summary>Whether the managers have told all tasks to stop.</summary>
    internal bool AreAllEnding => Known().All(id => Find(id) is not { IsEnding: false, IsUnknown: false });

    /// <summary>
    /// Stops all tasks, and accepts no others, because the machine shuts down. Their state is stored even without a manager:
    /// after the boot, an exit code of 0 would look like a task that has completed.
    /// </summary>
    internal async Task StopAllAsync(CancellationToken cancellation)
    {
        List<TaskWorker> workers;
        lock (_applying)
        {
            _leaving = true;
            workers = [.. Known().Select(Find).OfType<TaskWorker>()];
            workers.ForEach(worker => worker.SetDesiredState(TaskState.Shutdown));
        }

        await Task.WhenAll(
            workers.Select(async worker =>
            {
                await worker.EndedAsync(cancellation);
                context.Journal.Update([worker.Task], durable: true);
            })
        );
    }

    /// <summary>
    /// Stops all tasks, because the cluster has removed this node. The containers stay, and with them their anonymous volumes. Later
    /// assignments still apply, since a recovery can undo the removal.
    /// </summary>
    internal void StopAfterRemoval()
    {
        lock (_applying)
        {
            foreach (var id in Known().Where(_found.ContainsKey))
            {
                Begin(Leftover(id), _daemonStopping);
            }

            // Store the order first, so that the next daemon follows it without a manager.
            List<TaskWorker> workers = [.. Known().Select(Find).OfType<TaskWorker>().Where(worker => !worker.IsToldToStop)];
            context.Journal.Update([.. workers.Select(worker => worker.Task with { DesiredState = TaskState.Shutdown })], durable: true);
            workers.ForEach(worker => worker.SetDesiredState(TaskState.Shutdown));
        }
    }

    private void ApplyLocked(Assignments assignments, long recoveries, CancellationToken daemonStopping)
    {
        context.Secrets.Apply(assignments);
        var kept = assignments.Tasks.Select(task => Merge(task) with { Recoveries = recoveries }).ToList();
        var refusal = Keep(kept);
        foreach (var (index, task) in kept.Index())
        {
            if (Find(task.Id) is { } worker)
            {
                worker.Assign(task);
            }
            else
            {
                Begin(task, daemonStopping, refusal, assignments.Ranks.IsDefaultOrEmpty ? 0 : assignments.Ranks[index]);
            }
        }

        // Managers that were recovered from an older copy have lost reports that they had acknowledged.
        foreach (var assigned in assignments.Complete ? assignments.Tasks : [])
        {
            if (Find(assigned.Id)?.Task is { } mine && mine.Status.State > assigned.Status.State)
            {
                context.Reporter.Report(mine);
            }
        }

        var named = assignments.Tasks.Select(task => task.Id).ToHashSet(StringComparer.Ordinal);
        IEnumerable<string> removed = assignments.RemovedTasks;
        if (assignments.Complete)
        {
            removed = Known().Where(id => !named.Contains(id) && Find(id)?.TryKeepAfter(recoveries, daemonStopping) != true);
        }

        foreach (var id in removed.ToList())
        {
            Forget(id, daemonStopping);
        }
    }

    /// <summary>Stores tasks on disk. Returns the reason if that fails, otherwise <c>null</c>.</summary>
    private string? Keep(List<SwarmTask> tasks)
    {
        try
        {
            context.Journal.Keep(tasks);
            return null;
        }
        catch (IOException failure)
        {
            LogNotStored(failure.Message);

            // Known tasks must not return to an earlier state after a restart.
            context.Journal.Update(tasks, durable: true);
            return $"the node cannot store the task: {DiskFull.Text(failure)}";
        }
    }

    /// <summary>Completes when all workers have stopped.</summary>
    internal async Task DrainAsync()
    {
        Task[] runs;
        lock (_lock)
        {
            runs = [.. _runs.Values];
        }

        await Task.WhenAll(runs);
    }

    /// <summary>Returns the assigned task with the more advanced of the assigned and the agent's own status.</summary>
    private SwarmTask Merge(SwarmTask assigned)
    {
        var mine = Find(assigned.Id)?.Task.Status;
        return mine is not null && mine.State >= assigned.Status.State ? assigned with { Status = mine } : StopIfEnded(assigned);
    }

    /// <summary>
    /// Returns a task that must not start again if it has already ended according to the managers. The agent may have
    /// lost its own record of it.
    /// </summary>
    private static SwarmTask StopIfEnded(SwarmTask assigned) =>
        assigned.Status.State.IsTerminal() && assigned.DesiredState <= TaskState.Running
            ? assigned with
            {
                DesiredState = TaskState.Shutdown,
            }
            : assigned;

    /// <param name="refusal">
    /// Why a task that has not started yet must be rejected, or <c>null</c> if it may start.
    /// </param>
    private void Begin(SwarmTask task, CancellationToken daemonStopping, string? refusal = null, int rank = 0)
    {
        _found.Remove(task.Id, out var found);
        var worker = new TaskWorker(task, found, context) { Refusal = refusal, Rank = rank };
        lock (_lock)
        {
            _workers[task.Id] = worker;
            _runs[task.Id] = RunAsync(task.Id, worker, daemonStopping);
        }
    }

    private async Task RunAsync(string id, TaskWorker worker, CancellationToken daemonStopping)
    {
        // Leave the session's loop, which must not wait for the executor.
        await Task.Yield();
        try
        {
            await worker.RunAsync(daemonStopping);
            lock (_lock)
            {
                _workers.Remove(id);
                _runs.Remove(id);
            }

            context.Reporter.Forget(id);
        }
        catch (Exception) when (daemonStopping.IsCancellationRequested)
        {
            // The next start of the daemon resumes the task.
        }
        catch (Exception error)
        {
            LogWorkerFailed(id, error);
            var message = $"the node no longer manages task {id}: {error.Message}";
            context.Conditions.Raise(Condition.Failure("task", id, message, "restart the daemon: systemctl restart swarm"));
        }
    }

    private void Forget(string id, CancellationToken daemonStopping)
    {
        if (Find(id) is null)
        {
            if (!_found.ContainsKey(id))
            {
                return;
            }

            // Create a worker for the unknown task, so that it removes what is left of it.
            LogUnknown(id);
            Begin(Leftover(id), daemonStopping);
        }

        Find(id)?.Forget();
    }

    /// <summary>Stands for the task of a container that the journal lacks. Its worker stops the container.</summary>
    private static SwarmTask Leftover(string id) =>
        new()
        {
            Id = id,
            DesiredState = TaskState.Remove,
            Status = new() { State = TaskState.Shutdown },
        };

    private TaskWorker? Find(string id)
    {
        lock (_lock)
        {
            return _workers.GetValueOrDefault(id);
        }
    }

    private IEnumerable<string> Known()
    {
        lock (_lock)
        {
            return [.. _workers.Keys.Concat(_found.Keys).Order(StringComparer.Ordinal)];
        }
    }
}
