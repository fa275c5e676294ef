using Swarm.Store.Consensus;

namespace Swarm.Testing.Consensus;

/// <summary>Entries acknowledged by a majority, starting at index 1. A snapshot replaces the oldest ones.</summary>
internal sealed class MemoryLog
{
    private readonly List<(long Term, ReadOnlyMemory<byte> Entry)> _entries = [];
    private long _snapshotIndex;
    private byte[]? _snapshot;

    internal long LastIndex => _snapshotIndex + _entries.Count;

    internal int Length => _entries.Count;

    internal long Append(long term, ReadOnlyMemory<byte> entry)
    {
        _entries.Add((term, entry));
        return LastIndex;
    }

    /// <summary>Applies all entries after <paramref name="applied"/> to a replica.</summary>
    internal long Replay(IReplicatedState state, long applied)
    {
        if (applied < _snapshotIndex)
        {
            state.Restore(new MemoryStream(_snapshot!, writable: false));
            applied = _snapshotIndex;
        }

        for (; applied < LastIndex; applied++)
        {
            var (term, entry) = _entries[(int)(applied - _snapshotIndex)];
            if (!entry.IsEmpty)
            {
                state.Apply(applied + 1, term, entry);
            }
        }

        return applied;
    }

    /// <summary>Replaces the entries with a snapshot of a replica that has applied all of them.</summary>
    internal void Compact(IReplicatedState state)
    {
        using var snapshot = new MemoryStream();
        state.Capture()(snapshot);
        _snapshot = snapshot.ToArray();
        _snapshotIndex = LastIndex;
        _entries.Clear();
    }
}
