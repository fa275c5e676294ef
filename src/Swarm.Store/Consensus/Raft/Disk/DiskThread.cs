namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>A dedicated thread. Its users queue at most two pieces of work at a time. Thread-safe.</summary>
internal sealed class DiskThread : IDiskThread
{
    // Also the monitor on which the thread waits.
    private readonly Queue<Task?> _queue = new();

    internal DiskThread() => new Thread(Run) { IsBackground = true, Name = "Raft disk" }.Start();

    public Task RunAsync(Action work)
    {
        var task = new Task(work, TaskCreationOptions.RunContinuationsAsynchronously);
        Add(task);
        return task;
    }

    public void Dispose() => Add(null);

    /// <param name="task"><c>null</c> ends the thread.</param>
    private void Add(Task? task)
    {
        lock (_queue)
        {
            _queue.Enqueue(task);
            Monitor.Pulse(_queue);
        }
    }

    private void Run()
    {
        while (Take() is { } task)
        {
            task.RunSynchronously(TaskScheduler.Default);
        }
    }

    private Task? Take()
    {
        lock (_queue)
        {
            while (_queue.Count == 0)
            {
                Monitor.Wait(_queue);
            }

            return _queue.Dequeue();
        }
    }
}
