using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Applies log entries to the replicated state and manages its snapshots. Applying never waits for a snapshot: the
/// state is captured as an immutable view and written in the background (docs/architecture/store.md, H5 and H10).
/// Called by the log's applier for one entry at a time, or while the applier is paused.
/// </summary>
internal sealed partial class RaftStateMachine : IAsyncDisposable
{
    private readonly IReplicatedState _state;
    private readonly IRaftDisk _disk;
    private readonly DataKeys _keys;
    private readonly string _directory;
    private readonly RaftOptions _options;
    private readonly ILogger _logger;
    private volatile SnapshotFile? _snapshot;
    private volatile IOException? _failure;
    private Task _writing = Task.CompletedTask;
    private int _sinceSnapshot;
    private long _bytesSinceSnapshot;

    /// <summary>Restores the newest snapshot in the directory.</summary>
    /// <exception cref="InvalidDataException">The newest snapshot is damaged.</exception>
    internal RaftStateMachine(IReplicatedState state, IRaftDisk disk, DataKeys keys, string directory, RaftOptions options, ILogger logger)
    {
        _state = state;
        _disk = disk;
        _keys = keys;
        _directory = directory;
        _options = options;
        _logger = logger;
        Directory.CreateDirectory(directory);
        foreach (var temporary in Directory.GetFiles(directory, "*.tmp").Where(OwnNames.IsSnapshot))
        {
            disk.Delete(temporary);
        }

        // The previous process may have exited before the name of its newest snapshot was durable.
        disk.SyncDirectory(directory);
        if (SnapshotFile.List(directory).FirstOrDefault() is { } newest)
        {
            newest.Restore(disk, keys, state.Restore);
            _snapshot = newest;
        }
    }

    /// <summary>Raised when a snapshot is complete. This node no longer needs the log entries it covers.</summary>
    internal event Action<SnapshotFile>? SnapshotTaken;

    internal SnapshotFile? Snapshot => _snapshot;

    /// <summary>Why the last snapshot could not be written, or <c>null</c> if a newer one exists.</summary>
    internal IOException? Failure => _failure;

    internal void Apply(LogItem item)
    {
        if (item.Kind == LogItemKind.Data && !item.Content.IsEmpty)
        {
            _state.Apply(item.Index, item.Term, item.Content);
        }

        item.Proposal?.OnApplied(item.Index, item.Term);
        _bytesSinceSnapshot += item.Content.Length;
        if (
            (++_sinceSnapshot >= _options.Compaction.Interval || _bytesSinceSnapshot >= Thresholds.Current.SnapshotBytes)
            && _writing.IsCompleted
        )
        {
            _sinceSnapshot = 0;
            _bytesSinceSnapshot = 0;
            var write = _state.Capture();
            using var thread = _disk.StartThread();
            _writing = thread.RunAsync(() => Write(item.Index, item.Term, write));
        }
    }

    /// <summary>Verifies a received snapshot and gives it its final name. The state is not changed yet.</summary>
    /// <exception cref="InvalidDataException">The file differs from what the leader sent.</exception>
    internal async Task<SnapshotFile> TakeOverAsync(ReceivedSnapshot received)
    {
        await _writing;
        return SnapshotFile.Adopt(_disk, _keys, _directory, received.Path, received.Index, received.Term);
    }

    internal void Restore(SnapshotFile file)
    {
        file.Restore(_disk, _keys, _state.Restore);
        _sinceSnapshot = 0;
        _bytesSinceSnapshot = 0;
        Adopt(file);
        RareEvent.SnapshotInstalled.Count();
        LogSnapshotInstalled(file.Index, new FileInfo(file.Path).Length);
    }

    /// <summary>
    /// Opens the snapshot to send to another member, or returns <c>null</c> if a newer one has replaced it.
    /// </summary>
    internal SealedReader? Open(long index)
    {
        try
        {
            return _snapshot is { } file && file.Index == index ? file.Open(_disk, _keys) : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>
    /// Re-encrypts the file key of every snapshot under the current data key, after which older data keys no longer
    /// open them. Waits for a snapshot that is being written.
    /// </summary>
    internal async Task RewrapAsync()
    {
        await _writing;
        foreach (var snapshot in SnapshotFile.List(_directory))
        {
            try
            {
                using var file = _disk.Open(snapshot.Path);
                SealedHeader.Rewrap(file, Path.GetFileName(snapshot.Path), SnapshotFile.Magic, _keys);
            }
            catch (FileNotFoundException)
            {
                // Replaced by a newer snapshot.
            }
        }
    }

    public async ValueTask DisposeAsync() => await _writing;

    private void Write(long index, long term, Action<Stream> write)
    {
        try
        {
            // After the setting was lowered, this may be what makes room.
            DeleteSurplus();
            var file = SnapshotFile.Write(_disk, _keys, _directory, index, term, write);
            LogSnapshotWritten(index, new FileInfo(file.Path).Length);
            Adopt(file);
            RareEvent.SnapshotTaken.Count();
            SnapshotTaken?.Invoke(file);
        }
        catch (IOException e)
        {
            // Keep the log; the next snapshot tries again.
            LogSnapshotFailed(index, e.Message);
            _failure = e;
        }
    }

    private void Adopt(SnapshotFile file)
    {
        if (file.Index <= (_snapshot?.Index ?? 0))
        {
            return;
        }

        _snapshot = file;
        _failure = null;
        DeleteSurplus();
    }

    private void DeleteSurplus()
    {
        var older = SnapshotFile.List(_directory).Where(other => other.Index < _snapshot?.Index);
        foreach (var old in older.Skip(_options.Compaction.OldSnapshots))
        {
            _disk.Delete(old.Path);
        }
    }
}
