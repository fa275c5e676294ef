using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Histories;
using Swarm.Engine.Volumes;

namespace Swarm.Chaos.Stacks;

/// <summary>Records each container of the stack: where and when it ran, which data it had, and what it logged.</summary>
internal sealed class TaskJournal(ClusterAccess cluster, StackWatch stack)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, Entry> _entries = new();

    /// <summary>The containers that run, also those that the managers have given up.</summary>
    public IEnumerable<TaskContainer> Alive =>
        _entries.Values.Select(entry => entry.Container).OfType<TaskContainer>().Where(container => container.IsAlive);

    /// <summary>Examines the containers that the managers know, so that their volumes are marked.</summary>
    public Task LookAsync(CancellationToken cancellation) =>
        Task.WhenAll(Entries(stack.Tasks).Select(entry => ExamineAsync(entry, cancellation)));

    /// <summary>Follows all containers until cancelled. Logs are read as they appear, because a power cut loses their end.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var following = new Dictionary<Entry, Task>();
        while (!stop.IsCancellationRequested)
        {
            foreach (var entry in Entries(stack.Tasks).Where(entry => !following.ContainsKey(entry)))
            {
                following[entry] = FollowAsync(entry, stop);
            }

            await Task.Delay(Interval, cluster.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(following.Values);
    }

    /// <summary>Returns the containers in the order of their starts, including those that ended too fast to be seen.</summary>
    /// <param name="zero">The moment from which the times count.</param>
    public async Task<IReadOnlyList<TaskRun>> FinishAsync(DateTimeOffset zero, CancellationToken cancellation)
    {
        var past = await stack.PastAsync(cancellation);
        await Task.WhenAll(
            Entries([.. stack.Tasks, .. past])
                .Select(async entry =>
                {
                    await ExamineAsync(entry, cancellation);
                    await entry.Log.ReadAsync(follow: false, cancellation);
                })
        );
        RecordEnds(past);
        return Known(zero);
    }

    /// <summary>Records how containers have ended. The managers remember only the last few of each task.</summary>
    public void RecordEnds(IEnumerable<StackTask> past)
    {
        foreach (var task in past.Where(task => task.State is "failed" or "complete" or "shutdown" && _entries.ContainsKey(task.Container)))
        {
            _entries[task.Container].End = new TaskEnd(task.ExitStatus, WasStopped: task.State == "shutdown", task.IsUnhealthy);
        }
    }

    /// <summary>Returns the containers as far as they were seen, without asking the cluster.</summary>
    public IReadOnlyList<TaskRun> Known(DateTimeOffset zero) =>
        [.. _entries.Values.Select(entry => Describe(entry, zero)).OfType<TaskRun>().OrderBy(run => run.From)];

    private List<Entry> Entries(IEnumerable<StackTask> tasks) =>
        [
            .. tasks
                .Where(task => task.Container.Length > 0 && task.Node.Length > 0 && task.State is not ("preparing" or "ready"))
                .Select(task => _entries.GetOrAdd(task.Container, _ => new Entry(task, new ContainerLog(cluster, task))))
                .Distinct(),
        ];

    private async Task FollowAsync(Entry entry, CancellationToken stop)
    {
        try
        {
            // The log also ends when only the daemon does.
            while (entry.Container?.IsAlive != false)
            {
                await Task.Delay(Interval, cluster.Time, stop);
                await ExamineAsync(entry, stop);
                await entry.Log.ReadAsync(follow: entry.Container is not null, stop);
            }

            entry.Ended = cluster.Time.GetUtcNow();
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped as requested.
        }
    }

    private async Task ExamineAsync(Entry entry, CancellationToken cancellation)
    {
        if (entry.Data is not null)
        {
            return;
        }

        try
        {
            var container = await TaskContainer.InspectAsync(cluster, entry.Task, cancellation);
            if (container.Details.State.Status == "created")
            {
                return;
            }

            entry.Container = container;

            // The volume of a container that has ended may have moved since.
            entry.Data = container.IsAlive ? DataOf(container) : [];
            entry.Problem = null;
        }
        catch (IOException e)
        {
            entry.Problem = e.Message;
        }
    }

    /// <summary>The nodes of a lab share this machine's directories. On servers, a bind mount would stay with its node.</summary>
    private List<TaskData> DataOf(TaskContainer container)
    {
        var declared = stack.Services.First(service => service.Name == container.Task.Service).BoundData;
        return
        [
            .. container.Volumes.Select(volume => new TaskData(
                volume.Destination,
                volume.Name!,
                VolumeMark.Of(volume.Source, container.Task.Id)
            )),
            .. container
                .Details.Mounts.Where(mount => declared.Contains(mount.Destination))
                .Select(mount => new TaskData(mount.Destination, mount.Source, container.Task.Node)),
        ];
    }

    private TaskRun? Describe(Entry entry, DateTimeOffset zero)
    {
        var (task, now) = (entry.Task, cluster.Time.GetUtcNow());
        if (entry.Container is null && !stack.Tasks.Any(current => current.Id == task.Id && current.IsRunning))
        {
            return null;
        }

        var state = entry.Container?.Details.State;
        var from = ContainerLog.TimeOf(state?.StartedAt) ?? now;
        var finished = ContainerLog.TimeOf(state?.FinishedAt);
        var to = finished > from ? finished.Value : entry.Ended ?? now;
        return new TaskRun(task.Name, task.Service, task.Node, from - zero, to - zero)
        {
            Data = entry.Data ?? [],
            Problem = entry.Problem,
            End = entry.End,
            Log = entry.Log.Lines(zero),
        };
    }

    /// <summary>Only one method at a time changes an entry.</summary>
    private sealed class Entry(StackTask task, ContainerLog log)
    {
        public StackTask Task => task;
        public ContainerLog Log => log;
        public TaskContainer? Container { get; set; }
        public IReadOnlyList<TaskData>? Data { get; set; }
        public string? Problem { get; set; }
        public TaskEnd? End { get; set; }
        public DateTimeOffset? Ended { get; set; }
    }
}
