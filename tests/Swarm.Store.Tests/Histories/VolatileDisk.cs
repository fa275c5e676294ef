using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests.Histories;

/// <summary>
/// A disk in memory that knows what was synced. Empty files in the real directory stand for its names, which the log lists. Files that
/// the log replaces as a whole are real, and count as durable.
/// </summary>
internal sealed class VolatileDisk(World world, string root) : IRaftDisk
{
    private readonly SortedDictionary<string, VolatileFile> _files = new(StringComparer.Ordinal);

    /// <summary>For each name whose change is not durable, the file that it had before.</summary>
    private readonly SortedDictionary<string, VolatileFile?> _former = new(StringComparer.Ordinal);

    internal string Root => root;

    /// <summary>Is called before each change and each sync.</summary>
    internal Action? BeforeChange { get; set; }

    public IDiskFile Create(string path)
    {
        Announce();
        Change(path, new VolatileFile([], Announce));
        return _files[path];
    }

    public IDiskFile Open(string path)
    {
        if (!_files.TryGetValue(path, out var file))
        {
            _files[path] = file = new VolatileFile(File.ReadAllBytes(path), Announce);
        }

        return file;
    }

    public void Rename(string from, string to)
    {
        Announce();
        Change(to, _files[from]);
        Change(from, null);
        SyncDirectory(Path.GetDirectoryName(to)!);
    }

    public void Delete(string path)
    {
        if (_files.ContainsKey(path))
        {
            Announce();
            Change(path, null);
        }
    }

    public void SyncDirectory(string path)
    {
        Announce();
        foreach (var name in _former.Keys.Where(name => Path.GetDirectoryName(name) == path).ToList())
        {
            _former.Remove(name);
        }
    }

    public IDiskThread StartThread() => new SlowThread(world);

    /// <summary>Returns what the next process finds. After a power cut, any part of what was not synced may be missing.</summary>
    internal VolatileDisk Copy(string target, bool isPowerCut)
    {
        var copy = new VolatileDisk(world, target);
        foreach (var folder in Directory.GetDirectories(root).Prepend(root))
        {
            Directory.CreateDirectory(InCopy(folder));
        }

        foreach (var path in Directory.GetFiles(root).Except(_files.Keys))
        {
            File.Copy(path, InCopy(path));
        }

        foreach (var path in _files.Keys.Union(_former.Keys))
        {
            var (file, isUnsynced) = (_files.GetValueOrDefault(path), _former.TryGetValue(path, out var former));
            if (isPowerCut)
            {
                copy.Set(InCopy(path), (isUnsynced && world.Chance(0.5) ? former : file)?.AfterPowerCut(world, copy.Announce));
                continue;
            }

            copy.Set(InCopy(path), file?.AfterKill(copy.Announce));
            if (isUnsynced)
            {
                copy._former[InCopy(path)] = former;
            }
        }

        return copy;

        string InCopy(string path) => target + path[root.Length..];
    }

    /// <summary>Deletes a file, or cuts off its end, as a broken file system does. Returns what it has done.</summary>
    internal string Damage()
    {
        var (path, file) = world.OneOf([.. _files]);
        if (world.Chance(0.5))
        {
            Set(path, null);
            return $"lost {Path.GetFileName(path)}";
        }

        // The other files keep an older version in a second slot, which is no damage that a manager could notice.
        var length = Path.HasExtension(path) ? world.Random.NextInt64(file.Length) : 0;
        file.Truncate(length);
        return $"kept only {length} bytes of {Path.GetFileName(path)}";
    }

    private void Announce() => BeforeChange?.Invoke();

    private void Change(string path, VolatileFile? file)
    {
        _former.TryAdd(path, _files.GetValueOrDefault(path));
        Set(path, file);
    }

    private void Set(string path, VolatileFile? file)
    {
        if (file is null)
        {
            _files.Remove(path);
            File.Delete(path);
        }
        else
        {
            _files[path] = file;
            File.WriteAllBytes(path, []);
        }
    }

    /// <summary>Runs each piece of work as a later step of its own.</summary>
    private sealed class SlowThread(World world) : IDiskThread
    {
        private TimeSpan _busyUntil;

        public Task RunAsync(Action work)
        {
            var (task, now) = (new Task(work, TaskCreationOptions.RunContinuationsAsynchronously), world.Time.Elapsed);
            _busyUntil = (_busyUntil > now ? _busyUntil : now) + world.UpTo(world.Chance(0.05) ? 300 : 8);
            world.After(_busyUntil - now, task.RunSynchronously);
            world.Watch(task);
            return task;
        }

        public void Dispose() { }
    }
}
