namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>
/// The disk operations of the log, which tests can make fail. Every failure is an <see cref="IOException"/> whose
/// HResult is the errno. Nothing is durable until its sync returns.
/// </summary>
internal interface IRaftDisk
{
    /// <summary>Creates a new file with mode 0600.</summary>
    IDiskFile Create(string path);

    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    IDiskFile Open(string path);

    /// <summary>Renames a synced file and syncs the directory.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes the file if it exists.</summary>
    void Delete(string path);

    void SyncDirectory(string path);

    /// <summary>Starts a thread for work that waits for this disk. It must not block the pool, whose threads send heartbeats.</summary>
    IDiskThread StartThread() => new DiskThread();
}

/// <summary>Runs work in the order of the calls. After it was disposed, it ends when that work is done.</summary>
internal interface IDiskThread : IDisposable
{
    Task RunAsync(Action work);
}

/// <summary>An open file. Thread-safe.</summary>
internal interface IDiskFile : IDisposable
{
    long Length { get; }

    /// <summary>Fills the buffer unless the file ends first. Returns the number of bytes read.</summary>
    int Read(Span<byte> buffer, long offset);

    void Write(ReadOnlySpan<byte> content, long offset);

    void Sync();

    /// <summary>Drops synced pages from the page cache, so that later reads come from the disk.</summary>
    void DropCache();

    void Truncate(long length);
}
