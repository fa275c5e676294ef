using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Tracks the commit index.</summary>
internal sealed partial class RaftLog
{
    private volatile LearnedCommit? _learned;

    /// <summary>
    /// Commits up to <paramref name="endIndex"/>. A follower trusts its leader; a leader commits only what a majority
    /// has on disk (H2).
    /// </summary>
    internal async ValueTask<long> CommitAsync(long endIndex, CancellationToken cancellation)
    {
        endIndex = Math.Min(endIndex, LastIndex);
        await _syncing.WaitAsync(endIndex, cancellation);

        var advance = AdvanceCommit(_leadership is { } own ? CommittableUpTo(endIndex, own) : endIndex);
        WakeApplier(advance);
        return advance;
    }

    /// <summary>
    /// Appends, syncs, commits and applies an entry of a leader that is the only voter. It does all of that on the calling thread, because
    /// there is nothing to replicate meanwhile. If a member has just been added, the entry waits for the next round of replication.
    /// </summary>
    /// <inheritdoc cref="AppendAsLeaderAsync"/>
    internal async ValueTask CommitAloneAsync(ReadOnlyMemory<byte> content, Proposal proposal, CancellationToken cancellation)
    {
        var kind = content.IsEmpty ? LogItemKind.Empty : LogItemKind.Data;
        var index = await AppendUnsyncedAsync(proposal.Term, kind, content, proposal, isNoOp: false, cancellation);
        _syncing.Run();
        _health.ThrowIfBroken();
        if (_leadership is { } own && AdvanceCommit(CommittableUpTo(index, own)) > 0)
        {
            await _applier.ApplyAsync();
        }
    }

    /// <summary>
    /// Follower: records that the leader of <paramref name="term"/> committed its entry at <paramref name="index"/>. If
    /// this log contains that entry, it contains all earlier ones too (Raft, section 5.3), so they can be committed
    /// here. The entry may also still be in transit.
    /// </summary>
    internal void Learn(long index, long term)
    {
        if (index > (_learned?.Index ?? 0))
        {
            // If two calls race, either may win; the next heartbeat reports the other one.
            _learned = new LearnedCommit(index, term);
        }

        CommitLearned();
    }

    /// <summary>
    /// Stores the commit index, so that the next start can apply these entries without waiting for a leader.
    /// </summary>
    internal void SaveCommitIndex() => BreakOnFailure(() => _files.Mark.Committed(Math.Min(CommittedIndex, _segments.DurableIndex)));

    /// <summary>
    /// Describes the first of a leader's entries that differs from one committed here, or returns <c>null</c>. A current leader has
    /// every committed entry (Raft, section 5.4), unless a member has lost what it acknowledged.
    /// </summary>
    /// <param name="terms">The terms of the leader's entries from <paramref name="index"/> on.</param>
    internal string? FindConflict(long leaderTerm, long index, IEnumerable<long> terms)
    {
        // Read this before the term: a later leader may commit entries that this one never had.
        var committed = CommittedIndex;
        if (leaderTerm < Term)
        {
            return null;
        }

        foreach (var term in terms.TakeWhile(_ => index <= committed))
        {
            if (FindTerm(index) is { } own && own != term)
            {
                return $"this manager has committed entry {index} of term {own}, but the leader has one of term {term} there";
            }

            if (_machine.Snapshot is { } snapshot && index <= snapshot.Index && term > snapshot.Term)
            {
                return $"this manager has committed entry {index} by term {snapshot.Term}, but the leader has one of term {term} there";
            }

            index++;
        }

        return null;
    }

    private void CommitLearned()
    {
        // A leader determines the majority itself.
        if (
            _learned is { } learned
            && _leadership is null
            && learned.Index > CommittedIndex
            && learned.Index <= DurableIndex
            && FindTerm(learned.Index) == learned.Term
        )
        {
            WakeApplier(AdvanceCommit(learned.Index));
        }
    }

    /// <summary>Raft, section 5.4.2: entries of earlier terms are only committed together with one of the current term.</summary>
    private long CommittableUpTo(long endIndex, OwnLeadership own)
    {
        var held = Math.Min(endIndex, _matches.MajorityIndex(_voters(), _nodeId, own.Term, _segments.DurableIndex));
        return held < own.FirstIndex ? 0 : held;
    }

    private void WakeApplier(long advance)
    {
        if (advance > 0)
        {
            _applier.Wake();
        }
    }

    /// <summary>Advances the commit index and returns by how much.</summary>
    private long AdvanceCommit(long endIndex)
    {
        var before = CommittedIndex;
        while (endIndex > before)
        {
            var seen = Interlocked.CompareExchange(ref _committed, endIndex, before);
            if (seen == before)
            {
                return endIndex - before;
            }

            before = seen;
        }

        return 0;
    }

    private sealed record LearnedCommit(long Index, long Term);
}
