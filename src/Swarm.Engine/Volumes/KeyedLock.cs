namespace Swarm.Engine.Volumes;

/// <summary>Locks by name. A lock exists only while it is held or waited for. Thread-safe.</summary>
public sealed class KeyedLock
{
    private readonly Dictionary<string, Entry> _entries = [];

    /// <summary>Acquires the lock of a name. Dispose the result to release it.</summary>
    public async Task<IDisposable> TakeAsync(string name, CancellationToken cancellation)
    {
        Entry? entry;
        lock (_entries)
        {
            if (!_entries.TryGetValue(name, out entry))
            {
                _entries[name] = entry = new Entry(this, name);
            }

            entry.Users++;
        }

        try
        {
            await entry.Gate.WaitAsync(cancellation);
        }
        catch
        {
            Release(entry);
            throw;
        }

        return entry;
    }

    private void Release(Entry entry)
    {
        lock (_entries)
        {
            if (--entry.Users == 0)
            {
                _entries.Remove(entry.Name);
                entry.Gate.Dispose();
            }
        }
    }

    private sealed class Entry(KeyedLock owner, string name) : IDisposable
    {
        public string Name => name;

        public SemaphoreSlim Gate { get; } = new(1);

        public int Users { get; set; }

        public void Dispose()
        {
            Gate.Release();
            owner.Release(this);
        }
    }
}
