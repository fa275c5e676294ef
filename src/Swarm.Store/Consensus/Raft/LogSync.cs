using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Syncs a leader's entries while they are replicated. Entries appended during one sync are covered by the next.</summary>
/// <param name="sync">Reports a failure to <paramref name="health"/> and throws <see cref="BrokenDiskException"/>.</param>
/// <param name="durable">Returns the index up to which the log survives a power failure.</param>
internal sealed class LogSync(IDiskThread thread, Action sync, Func<long> durable, DiskHealth health) : IAsyncDisposable
{
    private bool _isQueued;
    private TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Requests a sync after an append.</summary>
    internal void Wake()
    {
        if (!Interlocked.Exchange(ref _isQueued, true))
        {
            _ = thread.RunAsync(Run);
        }
    }

    /// <summary>Syncs on the calling thread. A failure is reported to the health of the disk.</summary>
    internal void Run()
    {
        Interlocked.Exchange(ref _isQueued, false);
        try
        {
            sync();
        }
        catch (BrokenDiskException)
        {
            // Already reported; pending commits throw it as well.
        }

        Interlocked.Exchange(ref _synced, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    /// <summary>Returns once the entry is durable.</summary>
    /// <exception cref="BrokenDiskException">The disk failed before the entry became durable.</exception>
    internal async ValueTask WaitAsync(long index, CancellationToken cancellation)
    {
        while (true)
        {
            var synced = Volatile.Read(ref _synced);
            health.ThrowIfBroken();
            if (durable() >= index)
            {
                return;
            }

            await synced.Task.WaitAsync(cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await thread.RunAsync(Run);
        thread.Dispose();
    }
}
