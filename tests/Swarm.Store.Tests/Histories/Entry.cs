using System.Text;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests.Histories;

/// <summary>An entry that some log has had. It stands for the whole log up to it.</summary>
internal sealed class Entry
{
    /// <summary>Makes the empty log of a cluster's founder.</summary>
    internal Entry(string founder) => Members = FormerMembers = [founder];

    internal Entry(Entry previous, LogItem item)
    {
        (Previous, Index, Term, Kind, Text) = (previous, item.Index, item.Term, item.Kind, Encoding.UTF8.GetString(item.Content.Span));
        (Members, FormerMembers, MembersIndex) = (previous.Members, previous.FormerMembers, previous.MembersIndex);
        Digest = Kind == LogItemKind.Data ? Ledger.Add(previous.Digest, Index, item.Content.Span) : previous.Digest;
        if (Kind == LogItemKind.Members)
        {
            (Members, FormerMembers, MembersIndex) = (MemberSet.Parse(item.Content.Span).NodeIds, previous.Members, Index);
        }
    }

    internal Entry? Previous { get; }
    internal long Index { get; }
    internal long Term { get; }
    internal LogItemKind Kind { get; }
    internal string Text { get; } = "";

    /// <summary>What a <see cref="Ledger"/> holds when it has applied this log.</summary>
    internal ulong Digest { get; }

    /// <summary>The newest membership in this log.</summary>
    internal IReadOnlyList<string> Members { get; }

    internal long MembersIndex { get; }

    /// <summary>The membership before <see cref="Members"/>.</summary>
    internal IReadOnlyList<string> FormerMembers { get; }

    /// <summary>Returns this log up to that index.</summary>
    internal Entry UpTo(long index)
    {
        var entry = this;
        while (entry.Index > index)
        {
            entry = entry.Previous!;
        }

        return entry;
    }

    /// <summary>A node that completes its own removal does so under the membership before it (section 4.2.2).</summary>
    internal IReadOnlyList<string> MembersFor(string leader) => Members.Contains(leader) ? Members : FormerMembers;

    internal bool Contains(Entry other) => UpTo(other.Index) == other;

    /// <summary>Raft, section 5.4.1.</summary>
    internal bool IsAsNewAs(Entry other) => (Term, Index).CompareTo((other.Term, other.Index)) >= 0;

    public override string ToString() => $"entry {Index} of term {Term}";
}
