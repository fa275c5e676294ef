using Swarm.Images.Archives;

namespace Swarm.Images.Layers;

/// <summary>
/// Syncs a file system in the background while a large layer or volume is written. The disk then works beside the processor,
/// and little is left for the syncs that make the data durable. Not thread-safe.
/// </summary>
/// <param name="folder">A directory on the file system; <c>null</c> to sync nothing.</param>
public sealed class WriteBack(string? folder) : IDisposable
{
    /// <summary>Bytes between the starts of two syncs. Fewer cause none.</summary>
    private const long Interval = 16 << 20;

    private Task _syncing = Task.CompletedTask;
    private long _unsynced;

    /// <param name="bytes">Number of bytes that were just written.</param>
    /// <exception cref="IOException">An earlier sync failed.</exception>
    public void Add(long bytes)
    {
        if (folder is not null && (_unsynced += bytes) >= Interval && _syncing.IsCompleted)
        {
            Finish();
            _unsynced = 0;
            _syncing = Task.Factory.StartNew(() => Sync(folder), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>Waits for the running sync. The kernel reports a failed write only once, so its error must not be lost.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public void Finish() => _syncing.GetAwaiter().GetResult();

    /// <summary>Waits for the running sync of data that is given up.</summary>
    public void Dispose() => _syncing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();

    private static void Sync(string folder)
    {
        using var handle = DirectoryCalls.OpenRoot(folder);
        DirectoryCalls.SyncFileSystem(handle);
    }
}
