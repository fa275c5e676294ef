using Swarm.Model;

namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>
/// Keeps the newest entries in memory so that replicating and applying them needs no disk reads. Thread-safe.
/// </summary>
internal sealed class EntryWindow
{
    internal static readonly int MaxEntries = Thresholds.Current.WindowEntries;
    internal static readonly int MaxBytes = Thresholds.Current.WindowBytes;
    private readonly Lock _lock = new();
    private readonly LogItem?[] _ring = new LogItem?[MaxEntries];
    private long _first = 1;
    private long _last;
    private long _bytes;

    /// <summary>Adds the entry that follows the last one, or any entry after <see cref="Clear"/>.</summary>
    internal void Add(LogItem item)
    {
        lock (_lock)
        {
            if (_last < _first)
            {
                _first = item.Index;
            }

            while (item.Index - _first >= MaxEntries || (_bytes + item.Content.Length > MaxBytes && _first < item.Index))
            {
                Forget(_first++);
            }

            _ring[item.Index % MaxEntries] = item;
            _last = item.Index;
            _bytes += item.Content.Length;
        }
    }

    internal LogItem? Find(long index)
    {
        lock (_lock)
        {
            return index >= _first && index <= _last ? _ring[index % MaxEntries] : null;
        }
    }

    internal void TruncateAfter(long index)
    {
        lock (_lock)
        {
            for (; _last > index && _last >= _first; _last--)
            {
                Forget(_last);
            }
        }
    }

    internal void Clear() => TruncateAfter(0);

    private void Forget(long index)
    {
        _bytes -= _ring[index % MaxEntries]!.Content.Length;
        _ring[index % MaxEntries] = null;
    }
}
