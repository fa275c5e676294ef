using System.Runtime.CompilerServices;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Logs;

/// <summary>
/// Reads the logs of a service or a task from all nodes involved. Existing lines are sorted by time, later ones are
/// returned as they arrive. Nodes that do not respond are skipped and reported.
/// </summary>
public sealed class TaskLogs(IObjectStore store, INodeWorkClient client, TimeProvider time)
{
    /// <summary>Reads the logs of all tasks of a service. When following, this includes tasks created later.</summary>
    /// <param name="missing">Receives a description of each log that could not be read.</param>
    public IAsyncEnumerable<TaskLogLine> OfServiceAsync(
        string serviceId,
        TaskLogOptions options,
        Action<string> missing,
        CancellationToken cancellation
    ) =>
        ReadAsync(
            new LogSelection(
                view => view.TasksOfService(serviceId),
                task => task.ServiceId == serviceId,
                view => view.Services.Find(serviceId) is null
            ),
            options,
            missing,
            cancellation
        );

    /// <inheritdoc cref="OfServiceAsync"/>
    public IAsyncEnumerable<TaskLogLine> OfTaskAsync(
        string taskId,
        TaskLogOptions options,
        Action<string> missing,
        CancellationToken cancellation
    ) =>
        ReadAsync(
            new LogSelection(
                view => view.Tasks.Find(taskId) is { } task ? [task] : [],
                task => task.Id == taskId,
                view => view.Tasks.Find(taskId) is not { } task || task.Status.State.IsTerminal()
            ),
            options,
            missing,
            cancellation
        );

    private async IAsyncEnumerable<TaskLogLine> ReadAsync(
        LogSelection selection,
        TaskLogOptions options,
        Action<string> missing,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var local = options.Follow ? store.View : null;
        var pumps = new List<LogPump>();
        var runs = new List<Task>();
        LogFollower? follower = null;
        try
        {
            foreach (var task in selection.All(local ?? await store.ReadAsync(cancellation)).Where(LogSelection.HasLog))
            {
                pumps.Add(Start(task));
            }

            var heads = new PriorityQueue<LogPump, (long Ticks, int Order)>();
            for (var order = 0; order < pumps.Count; order++)
            {
                if (await pumps[order].NextAsync(cancellation))
                {
                    heads.Enqueue(pumps[order], (pumps[order].Current.Ticks, order));
                }
            }

            while (heads.TryDequeue(out var pump, out var at))
            {
                yield return LineOf(pump, pump.Current);
                if (await pump.NextAsync(cancellation))
                {
                    heads.Enqueue(pump, (pump.Current.Ticks, at.Order));
                }
            }

            if (options.Follow)
            {
                follower = new LogFollower(selection, store, Start);
                await foreach (var (pump, batch) in follower.ReadAsync(pumps, stop.Token))
                {
                    ReadOnlyMemory<byte> lines = batch.Lines;
                    while (LogLines.TryRead(ref lines, out var line))
                    {
                        yield return LineOf(pump, line);
                    }
                }
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(runs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        foreach (var pump in pumps.Where(pump => pump.Failure is not null))
        {
            missing($"task {pump.Task.Name}: {pump.Failure}");
        }

        LogPump Start(SwarmTask task)
        {
            var pump = new LogPump(task, options, store, client, time);
            lock (runs)
            {
                runs.Add(pump.RunAsync(stop.Token));
            }

            return pump;
        }
    }

    private static TaskLogLine LineOf(LogPump pump, in WorkLogLine line) =>
        new(pump.Task, line.IsStderr, line.TimeText, line.Text) { Attributes = pump.Attributes };
}

/// <summary>Selects the tasks whose logs are read.</summary>
/// <param name="IsOver">Returns whether no further lines are expected.</param>
internal sealed record LogSelection(Func<StoreView, IEnumerable<SwarmTask>> All, Func<SwarmTask, bool> Has, Func<StoreView, bool> IsOver)
{
    /// <summary>Returns whether the task has started on a node that may still have its log.</summary>
    internal static bool HasLog(SwarmTask task) =>
        task.Status.State is >= TaskState.Starting and not TaskState.Orphaned
        && task.DesiredState != TaskState.Remove
        && (!task.Status.State.IsTerminal() || task.Status.Container is not null);
}
