using System.Text;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Builder.Mounts;

/// <summary>Directories that persist between builds: root/SHA-256 of the id/{id,data}. Thread-safe.</summary>
public sealed class CacheDirectories
{
    private const string Name = "id",
        Data = "data";

    private static readonly TimeSpan MaxUnusedAge = TimeSpan.FromDays(7);

    private readonly string _root;
    private readonly IdMap _ids;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, DirectoryLock> _inUse = [];

    internal CacheDirectories(string root, IdMap ids)
    {
        (_root, _ids) = (root, ids);
        Directory.CreateDirectory(root);
    }

    /// <summary>Lists all directories. Reads the size of every file.</summary>
    public IReadOnlyList<CacheDirectory> List()
    {
        lock (_gate)
        {
            return
            [
                .. Directory
                    .EnumerateDirectories(_root)
                    .Where(folder => OwnNames.IsHash(folder) && File.Exists(Path.Combine(folder, Name)))
                    .Select(folder => new CacheDirectory(
                        Path.GetFileName(folder),
                        File.ReadAllText(Path.Combine(folder, Name)),
                        TreeSize.Of(Path.Combine(folder, Data)),
                        Directory.GetCreationTimeUtc(folder),
                        File.GetLastWriteTimeUtc(Path.Combine(folder, Name)),
                        _inUse.ContainsKey(folder)
                    )),
            ];
        }
    }

    /// <summary>Deletes a directory unless a step is using it.</summary>
    internal bool TryRemoveKey(string key) => TryDelete(Path.Combine(_root, key));

    /// <summary>Deletes the directory of a mount unless a step is using it.</summary>
    internal bool TryRemove(string id) => TryDelete(FolderOf(id));

    private string FolderOf(string id) => Path.Combine(_root, Digest.Of(Encoding.UTF8.GetBytes(id)).Hex);

    private bool TryDelete(string path)
    {
        lock (_gate)
        {
            if (_inUse.ContainsKey(path))
            {
                return false;
            }

            Tree.Delete(path);
            return true;
        }
    }

    /// <summary>Deletes directories that were last used long before the most recently used one.</summary>
    internal void PruneUnused()
    {
        lock (_gate)
        {
            var uses = Directory
                .EnumerateDirectories(_root)
                .Where(folder => OwnNames.IsHash(folder) && !_inUse.ContainsKey(folder))
                .ToDictionary(folder => folder, folder => File.GetLastWriteTimeUtc(Path.Combine(folder, Name)));
            var newest = uses.Values.DefaultIfEmpty().Max();
            foreach (var folder in uses.Keys.Where(folder => newest - uses[folder] > MaxUnusedAge))
            {
                Tree.Delete(folder);
            }
        }
    }

    /// <summary>Opens the directory of a mount until the result is disposed. Creates it if it does not exist.</summary>
    /// <param name="prepare">
    /// Makes the first content of a new directory, on the same file system, and returns its path. It is moved or deleted.
    /// <c>null</c> starts with an empty directory.
    /// </param>
    internal async Task<CacheLease> TakeAsync(RunMount mount, string id, CancellationToken cancellation, Func<Task<string>>? prepare = null)
    {
        for (var copy = 0; ; copy++)
        {
            var name = copy == 0 ? id : $"{id}#{copy}";
            var lease = prepare is null ? Open(name, data => CreateEmpty(mount, data))! : await OpenPreparedAsync(name, prepare);
            var isTaken = false;
            try
            {
                isTaken =
                    mount.Sharing == CacheSharing.Shared
                    || await lease.DirectoryLock.Gate.WaitAsync(mount.Sharing == CacheSharing.Locked ? Timeout.Infinite : 0, cancellation);
                if (isTaken)
                {
                    return lease with { Locks = mount.Sharing != CacheSharing.Shared };
                }
            }
            finally
            {
                if (!isTaken)
                {
                    lease.Dispose(); // also on cancellation; otherwise the directory would remain in use
                }
            }
        }
    }

    /// <summary>Keeps a directory that is in use from being deleted until the result is disposed. It does not lock it.</summary>
    internal IDisposable Share(CacheLease lease)
    {
        lock (_gate)
        {
            lease.DirectoryLock.Users++;
            return lease with { Locks = false };
        }
    }

    /// <summary>Prepares the content outside the lock, because that may take long. If two steps do so, the first one wins.</summary>
    private async Task<CacheLease> OpenPreparedAsync(string id, Func<Task<string>> prepare)
    {
        if (Open(id, create: null) is { } existing)
        {
            return existing;
        }

        var prepared = await prepare();
        try
        {
            return Open(id, data => Directory.Move(prepared, data))!;
        }
        finally
        {
            Tree.Delete(prepared);
        }
    }

    /// <summary>Creates a directory under a temporary name, so that it becomes visible only when it is complete.</summary>
    private void CreateEmpty(RunMount mount, string data)
    {
        var made = data + ".tmp";
        Directory.CreateDirectory(made);
        var (uid, gid) = _ids.ToHost(mount.Uid, mount.Gid);
        using (var handle = DirectoryCalls.OpenRoot(made))
        {
            FileCalls.ChangeOwner(handle, uid, gid, "/"u8);
            FileCalls.ChangeMode(handle, mount.Mode, "/"u8);
        }

        Directory.Move(made, data);
    }

    /// <param name="create">Creates a missing directory at a path; <c>null</c> to return <c>null</c> instead.</param>
    private CacheLease? Open(string id, Action<string>? create)
    {
        var folder = FolderOf(id);
        var data = Path.Combine(folder, Data);
        lock (_gate)
        {
            if (!Directory.Exists(data))
            {
                if (create is null)
                {
                    return null;
                }

                Directory.CreateDirectory(folder);
                create(data);
            }

            // The modification time of this file is the time of the last use.
            File.WriteAllText(Path.Combine(folder, Name), id);
            if (!_inUse.TryGetValue(folder, out var entry))
            {
                _inUse[folder] = entry = new DirectoryLock();
            }

            entry.Users++;
            return new CacheLease(this, folder, data, entry, Locks: false);
        }
    }

    private void Close(string folder, DirectoryLock entry)
    {
        lock (_gate)
        {
            if (--entry.Users == 0)
            {
                _inUse.Remove(folder);
                entry.Gate.Dispose();
            }
        }
    }

    internal sealed class DirectoryLock
    {
        public SemaphoreSlim Gate { get; } = new(1);

        public int Users { get; set; }
    }

    internal sealed record CacheLease(CacheDirectories Owner, string Folder, string Path, DirectoryLock DirectoryLock, bool Locks)
        : IDisposable
    {
        public void Dispose()
        {
            if (Locks)
            {
                DirectoryLock.Gate.Release();
            }

            Owner.Close(Folder, DirectoryLock);
        }
    }
}

/// <param name="Key">Name of the directory in this cache.</param>
/// <param name="Id">Id in the Dockerfile.</param>
/// <param name="Size">Size in bytes.</param>
public sealed record CacheDirectory(string Key, string Id, long Size, DateTime Created, DateTime Used, bool InUse);
