using Swarm.Builder.Mounts;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Layers;

namespace Swarm.Builder.ClientFolders;

/// <summary>
/// Keeps a copy of each folder that clients build from, so that only changed files are sent and hashed. Builds read the
/// copy in place. It is updated in place while no build reads it; otherwise a new copy starts with hard links to its files.
/// Layout of a cache directory: index, data/COPY. Thread-safe.
/// </summary>
/// <param name="owner">Owner of all files on disk.</param>
internal sealed class FolderCopies(CacheDirectories cache, (uint Uid, uint Gid) owner)
{
    /// <summary>How long a build waits for the transfer of another one, whose client may be suspended.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>Number of builds that read each copy, by its path.</summary>
    private readonly Dictionary<string, int> _readers = [];

    internal Func<string, DiskReserve>? NewReserve { get; init; }

    /// <summary>Receives a folder. Its files do not change until the result is disposed.</summary>
    /// <param name="key">Identifies the folder across builds; empty to keep no copy.</param>
    /// <param name="send">Sends the folder to a receiver.</param>
    /// <param name="temporary">Path of a directory for files that are not kept. It is created if it is needed.</param>
    /// <exception cref="EngineException">400: the client reported an error or sent an invalid list.</exception>
    public async Task<ReceivedFolder> ReceiveAsync(
        string key,
        Func<IFolderReceiver, CancellationToken, Task> send,
        string temporary,
        CancellationToken cancellation
    )
    {
        var transfer = new Transfer(
            this,
            key.Length > 0 ? await cache.TakeAsync(RunMount.Common, key, cancellation) : null,
            temporary,
            owner
        );
        try
        {
            await send(transfer, cancellation);
            var folder = transfer.Finish();
            cache.PruneUnused();
            return folder;
        }
        catch
        {
            transfer.Dispose();
            throw;
        }
    }

    private bool IsRead(string copy)
    {
        lock (_gate)
        {
            return _readers.ContainsKey(copy);
        }
    }

    private void CountReader(string copy, int change)
    {
        lock (_gate)
        {
            if ((_readers[copy] = _readers.GetValueOrDefault(copy) + change) == 0)
            {
                _readers.Remove(copy);
            }
        }
    }

    /// <summary>The transfer of a folder, and then its use by one build.</summary>
    private sealed class Transfer(FolderCopies copies, CacheDirectories.CacheLease? lease, string temporary, (uint Uid, uint Gid) owner)
        : IFolderReceiver,
            IDisposable
    {
        private FolderIndex _index = FolderIndex.OfNewCopy();
        private FolderUpdate? _update;

        /// <summary>Held while this transfer chooses or changes the kept copy.</summary>
        private SemaphoreSlim? _turn;

        /// <summary>Path of the kept copy that the build reads.</summary>
        private string? _kept;

        private string IndexPath => Path.Combine(lease!.Folder, "index");

        /// <summary>The parent of the temporary copy is private, like that of a kept one.</summary>
        private string Root => _kept ?? Path.Combine(temporary, _index.Copy);

        public async Task<IReadOnlyList<int>> SelectAsync(IReadOnlyList<ListedFile> files, CancellationToken cancellation)
        {
            if (lease is null || !await lease.DirectoryLock.Gate.WaitAsync(MaxWait, cancellation))
            {
                Directory.CreateDirectory(temporary, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
                _update = new FolderUpdate(Root, files, owner, copies.NewReserve?.Invoke(Root));
                return _update.Begin([], cancellation);
            }

            _turn = lease.DirectoryLock.Gate;
            _index = FolderIndex.Read(IndexPath, lease.Path, cancellation) ?? _index;
            var current = Path.Combine(lease.Path, _index.Copy);
            foreach (var other in Directory.GetFileSystemEntries(lease.Path).Where(other => other != current && !copies.IsRead(other)))
            {
                Tree.Delete(other);
            }

            if (_index.Matches(files))
            {
                copies.CountReader(_kept = current, 1);
                EndTurn();
                return [];
            }

            if (copies.IsRead(current))
            {
                _index = _index with { Copy = FolderIndex.OfNewCopy().Copy };
                Tree.Link(current, Path.Combine(lease.Path, _index.Copy));
            }

            copies.CountReader(_kept = Path.Combine(lease.Path, _index.Copy), 1);
            _update = new FolderUpdate(_kept, files, owner, copies.NewReserve?.Invoke(_kept));

            // The index forgets the changed files before they are touched, so an interrupted update leaves it true.
            _index = new FolderIndex(_index.Copy, _update.Unchanged(_index), IsComplete: false);
            _index.Write(IndexPath, lease.Path);
            return _update.Begin(_index.Files, cancellation);
        }

        public void Write(int file, ReadOnlySpan<byte> content) => _update!.Write(file, content);

        public ReceivedFolder Finish()
        {
            if (_update is not null)
            {
                _index = new FolderIndex(_index.Copy, _update.Finish(), IsComplete: true);
                _update.Dispose();
                _update = null;
            }

            if (_turn is not null)
            {
                _index.Write(IndexPath, lease!.Path);
                EndTurn();
            }

            return new ReceivedFolder(Root, new FileDigests(_index.Files), this);
        }

        /// <summary>Leaves a copy that has been replaced to the next transfer, which deletes it.</summary>
        public void Dispose()
        {
            _update?.Dispose();
            if (_kept is not null)
            {
                copies.CountReader(_kept, -1);
            }

            EndTurn();
            lease?.Dispose();
            Tree.Delete(temporary);
        }

        private void EndTurn()
        {
            _turn?.Release();
            _turn = null;
        }
    }
}

/// <summary>A folder of a client on this host. Other builds may read it too, so nothing may write to it.</summary>
/// <param name="Use">Ends the build's use of the folder.</param>
internal sealed record ReceivedFolder(string Root, FileDigests Digests, IDisposable Use);
