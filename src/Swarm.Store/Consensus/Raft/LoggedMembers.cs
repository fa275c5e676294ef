using System.Collections.Immutable;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Knows the membership that decides elections and commits. That is the newest one in the log, committed or not
/// (docs/architecture/store.md, H15). Only the log's writer changes it, and any thread may read it.
/// </summary>
internal sealed class LoggedMembers(MemberStorage committed, string nodeId)
{
    private volatile ImmutableList<(long Index, MemberSet Members)> _logged = [];

    internal event Action? Changed;

    internal MemberSet Current
    {
        get
        {
            var logged = _logged;
            var (newest, committedIndex) = committed.Latest;
            var previous = newest;
            foreach (var (index, members) in logged)
            {
                if (index > committedIndex)
                {
                    (previous, newest) = (newest, members);
                }
            }

            // Until its removal is committed, this node may be the only one that can win an election. The core lets only members stand.
            return newest.NodeIds.Contains(nodeId) ? newest : previous;
        }
    }

    internal void Add(LogItem item)
    {
        if (item.Kind == LogItemKind.Members)
        {
            _logged = _logged.RemoveAll(old => old.Index <= committed.Latest.Index).Add((item.Index, MemberSet.Parse(item.Content.Span)));
            Changed?.Invoke();
        }
    }

    internal void TruncateAfter(long index)
    {
        _logged = _logged.RemoveAll(entry => entry.Index > index);
        Changed?.Invoke();
    }
}
