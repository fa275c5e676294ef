using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Reads entries, from memory if they are recent.</summary>
internal sealed partial class RaftLog
{
    /// <summary>
    /// Maximum number of bytes and entries returned by one read. A member that needs more gets them in the next round.
    /// </summary>
    private const int MaxReadBytes = 4 << 20;
    private const int MaxReadEntries = 2048;

    /// <inheritdoc cref="SegmentedLog.BaseIndex"/>
    internal long BaseIndex => _segments.BaseIndex;

    internal LogItem? Find(long index) => _window.Find(index);

    /// <exception cref="ArgumentOutOfRangeException">
    /// The log does not contain the entry: a snapshot covers it, or it is not written yet.
    /// </exception>
    internal long TermOf(long index) => _window.Find(index)?.Term ?? _segments.TermOf(index);

    /// <summary>
    /// Returns whether the entry is older than the log, so that only a snapshot contains it. Index 0, before the first
    /// entry, counts too.
    /// </summary>
    internal bool IsCovered(long index) => index < _segments.BaseIndex || (index == _segments.BaseIndex && index == 0);

    /// <summary>
    /// Reads at least one entry starting at <paramref name="from"/>, or none if a snapshot covers it.
    /// </summary>
    internal List<LogItem> Read(long from, long to)
    {
        var items = new List<LogItem>();
        var bytes = 0;
        to = Math.Min(to, from + MaxReadEntries - 1);
        for (var next = from; next <= to && bytes < MaxReadBytes; next = from + items.Count)
        {
            if (_window.Find(next) is { } recent)
            {
                items.Add(recent);
                bytes += recent.Content.Length;
                continue;
            }

            var stored = _segments.Read(next, to, MaxReadBytes - bytes);
            if (stored.Count == 0)
            {
                break;
            }

            items.AddRange(stored);
            bytes += stored.Sum(item => item.Content.Length);
        }

        return items;
    }

    internal long? FindTerm(long index)
    {
        try
        {
            return TermOf(index);
        }
        catch (ArgumentOutOfRangeException)
        {
            // Covered by a snapshot, or just truncated in favor of another leader's entries.
            return null;
        }
    }

    private LoggedMembers ReadMembers()
    {
        var members = new LoggedMembers(_files.Members, _nodeId);
        var index = Math.Max(_files.Members.Latest.Index, _machine.Snapshot?.Index ?? 0);
        while (Read(index + 1, LastIndex) is [.., var last] items)
        {
            items.ForEach(members.Add);
            index = last.Index;
        }

        return members;
    }
}
