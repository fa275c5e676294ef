using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// The log as used by the Raft core through <see cref="CoreLog"/>, with guards for what the core leaves open
/// (docs/architecture/store.md, H1, H2, H4 and H9). A gate serializes writers, and the core's lock around role changes
/// ensures that leader and follower calls never overlap. A leader's entries are synced in the background while they are
/// replicated; a follower's are synced before it replies.
/// </summary>
internal sealed partial class RaftLog : IAsyncDisposable
{
    private readonly RaftFiles _files;
    private readonly RaftStateMachine _machine;
    private readonly string _nodeId;
    private readonly MatchTable _matches;
    private readonly Func<IReadOnlyCollection<string>> _voters;
    private readonly DiskHealth _health;
    private readonly SegmentedLog _segments;
    private readonly EntryWindow _window = new();

    // Never disposed: a writer that waits for it would then ignore its cancellation.
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly LogApplier _applier;
    private readonly LogSync _syncing;
    private long _last;
    private long _committed;
    private bool _isClosed;
    private volatile OwnLeadership? _leadership;

    internal RaftLog(
        RaftFiles files,
        RaftStateMachine machine,
        string nodeId,
        MatchTable matches,
        Func<IReadOnlyCollection<string>> voters,
        DiskHealth health
    )
    {
        _files = files;
        _machine = machine;
        _nodeId = nodeId;
        _matches = matches;
        _voters = voters;
        _health = health;
        var snapshot = machine.Snapshot;
        _segments = files.OpenLog(snapshot);
        _last = _segments.LastIndex;
        _committed = Math.Max(snapshot?.Index ?? 0, Math.Min(files.Mark.CommitIndex, _last));
        Members = ReadMembers();
        _applier = new LogApplier(this, machine, files.Members, health, snapshot?.Index ?? 0);
        _syncing = new LogSync(files.Disk.StartThread(), Sync, () => _segments.DurableIndex, health);
        machine.SnapshotTaken += file =>
            _segments.RemoveCovered(file.Index, Math.Min(file.Index - files.KeptBehindSnapshot, NeededAfter()));
    }

    internal required SyncTimes Syncs { get; init; }

    /// <summary>Returns the index after which some follower still needs the entries.</summary>
    internal Func<long> NeededAfter { get; init; } = static () => long.MaxValue;

    internal LoggedMembers Members { get; }

    internal long Term => _files.Votes.Term;

    internal long LastIndex => Volatile.Read(ref _last);

    internal long CommittedIndex => Volatile.Read(ref _committed);

    internal long AppliedIndex => _applier.Index;

    /// <summary>Entries up to this index survive a power failure.</summary>
    internal long DurableIndex => _segments.DurableIndex;

    /// <summary>
    /// The leadership started by this node's newest no-op entry, or <c>null</c> while it is a follower.
    /// </summary>
    internal OwnLeadership? Leadership => _leadership is { } own && own.Term == Term ? own : null;

    /// <summary>Starts the loops and returns once all entries known to be committed are applied.</summary>
    internal async Task StartAsync(CancellationToken cancellation)
    {
        _applier.Start();
        await _applier.WaitAsync(CommittedIndex, cancellation);
    }

    internal ValueTask WaitForApplyAsync(long index, CancellationToken cancellation) => _applier.WaitAsync(index, cancellation);

    internal bool IsVotedFor(in ClusterMemberId member) =>
        _files.Votes.Vote.Length == 0 || _files.Votes.Vote.AsSpan().SequenceEqual(MemberBytes.Of(member));

    /// <summary>Records a vote. Durable when it returns, so a vote that may not be on disk is never granted.</summary>
    /// <exception cref="BrokenDiskException">The write failed, and the disk's contents are unknown.</exception>
    internal void Vote(long term, ReadOnlySpan<byte> vote)
    {
        _health.ThrowIfBroken();
        try
        {
            var started = Syncs.Start();
            _files.Votes.Write(term, vote);
            Syncs.Record(started);
        }
        catch (IOException e)
        {
            throw Break(e);
        }
    }

    /// <summary>Moves to a new term and keeps the vote.</summary>
    internal void AdvanceTerm(long term) => Vote(term, _files.Votes.Vote);

    /// <summary>
    /// Appends a leader's entry: a no-op, a membership, or an entry of the store. It is synced before it is committed.
    /// </summary>
    /// <param name="isNoOp">
    /// Whether the entry may start a leadership. It then waits while the disk is full, because the core handles no
    /// error here.
    /// </param>
    /// <exception cref="NotLeaderException">This node does not lead in the entry's term; nothing was appended.</exception>
    /// <exception cref="IOException">The disk is full; nothing was appended.</exception>
    internal async ValueTask<long> AppendAsLeaderAsync(
        long term,
        LogItemKind kind,
        ReadOnlyMemory<byte> content,
        Proposal? proposal,
        bool isNoOp,
        CancellationToken cancellation
    )
    {
        var index = await AppendUnsyncedAsync(term, kind, content, proposal, isNoOp, cancellation);
        _syncing.Wake();
        return index;
    }

    /// <summary>
    /// Appends a follower's entries. Returns once they are on disk, so that the reply is sent only then (H1).
    /// </summary>
    /// <exception cref="IOException">The disk is full; no new entry was appended.</exception>
    internal async ValueTask AppendAsFollowerAsync(IReadOnlyList<LogItem> items, CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation);
        try
        {
            _health.ThrowIfBroken();
            _leadership = null;

            // Keep entries that the log already contains: a delayed duplicate of an old message must not remove entries
            // acknowledged since.
            var known = 0;
            while (
                known < items.Count
                && items[known].Index <= LastIndex
                && (items[known].Index <= CommittedIndex || TermOf(items[known].Index) == items[known].Term)
            )
            {
                known++;
            }

            if (known < items.Count)
            {
                if (items[known].Index <= LastIndex)
                {
                    TruncateAfter(items[known].Index - 1);
                }

                Append(known == 0 ? items : [.. items.Skip(known)]);
                _health.ReportWritable();
            }

            // Sync even if nothing was new: an earlier append may have been interrupted before its sync.
            Sync();
        }
        finally
        {
            _writing.Release();
        }

        CommitLearned();
    }

    /// <summary>Replaces the log up to the snapshot's end, or all of it if the log contradicts the snapshot.</summary>
    internal async ValueTask InstallAsync(ReceivedSnapshot received, CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation);
        try
        {
            _health.ThrowIfBroken();
            using var pause = await _applier.PauseAsync(cancellation);
            if (received.Index <= CommittedIndex)
            {
                // A forwarded write has reported a later commit meanwhile.
                return;
            }

            _leadership = null;
            var continues = received.Index <= LastIndex && TermOf(received.Index) == received.Term;
            if (!continues)
            {
                // Before the snapshot gets its final name: after a crash in between, the mark must not claim more
                // entries than exist.
                BreakOnFailure(() => _segments.LowerMark(CommittedIndex));
            }

            var file = await TakeOverAsync(received);
            if (!continues)
            {
                BreakOnFailure(() => _segments.Reset(file.Index, file.Term));
                _window.Clear();
                Members.TruncateAfter(0);
                Volatile.Write(ref _last, file.Index);
            }

            BreakOnFailure(() => _machine.Restore(file));
            AdvanceCommit(file.Index);
            _applier.Skip(file.Index);
            SaveCommitIndex();
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Re-encrypts the file key of every segment, see <see cref="SegmentedLog.Rewrap"/>.</summary>
    internal async Task RewrapAsync(CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation);
        try
        {
            BreakOnFailure(_segments.Rewrap);
        }
        finally
        {
            _writing.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        // No entry may follow the last sync.
        await _writing.WaitAsync();
        _isClosed = true;
        _writing.Release();
        await _syncing.DisposeAsync();
        await _applier.DisposeAsync();
        _segments.Dispose();
    }

    /// <inheritdoc cref="AppendAsLeaderAsync"/>
    private async ValueTask<long> AppendUnsyncedAsync(
        long term,
        LogItemKind kind,
        ReadOnlyMemory<byte> content,
        Proposal? proposal,
        bool isNoOp,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            await _writing.WaitAsync(cancellation);
            try
            {
                // H4: another node may already lead in a newer term although this one has not stepped down yet. An
                // entry of ours under that term would look like the other leader's own.
                var own = _leadership;
                var begins = isNoOp && term > (own?.Term ?? -1);
                var leads = term == Term && (begins || term == own?.Term);
                if (!leads || _isClosed)
                {
                    throw new NotLeaderException();
                }

                var item = new LogItem(LastIndex + 1, term, kind, content, proposal);
                if (_health.Failure is { } failure)
                {
                    throw new IOException(failure.Why, LinuxError.NoSpace);
                }

                Append([item]);
                _leadership = begins ? new OwnLeadership(term, item.Index) : own;
                if (proposal is not null)
                {
                    proposal.Index = item.Index;
                }

                return item.Index;
            }
            catch (IOException e) when (isNoOp && LinuxError.IsNoSpace(e))
            {
                // Wait below, after releasing the gate.
            }
            finally
            {
                _writing.Release();
            }

            await _health.WaitUntilWritableAsync(cancellation);
        }
    }

    private void Append(IReadOnlyList<LogItem> items)
    {
        try
        {
            _segments.Append(items);
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e) && e is not BrokenDiskException)
        {
            _health.ReportFull(e);
            throw;
        }
        catch (IOException e)
        {
            throw Break(e);
        }

        foreach (var item in items)
        {
            _window.Add(item);
            Members.Add(item);
        }

        Volatile.Write(ref _last, items[^1].Index);
    }

    private void TruncateAfter(long index)
    {
        BreakOnFailure(() => _segments.TruncateAfter(index));
        _window.TruncateAfter(index);
        Members.TruncateAfter(index);
        Volatile.Write(ref _last, index);
    }

    private void Sync()
    {
        var (started, before) = (Syncs.Start(), DurableIndex);
        BreakOnFailure(_segments.Sync);
        if (DurableIndex > before)
        {
            Syncs.Record(started);
        }
    }

    private async Task<SnapshotFile> TakeOverAsync(ReceivedSnapshot received)
    {
        try
        {
            return await _machine.TakeOverAsync(received);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            BreakOnFailure(_segments.RestoreMark);
            throw;
        }
    }

    private void BreakOnFailure(Action act)
    {
        try
        {
            act();
        }
        catch (Exception e)
        {
            // Whatever the error was: disk and memory may no longer agree.
            throw Break(e);
        }
    }

    private BrokenDiskException Break(Exception failure)
    {
        var broken =
            failure as BrokenDiskException ?? new BrokenDiskException(failure as IOException ?? new IOException(failure.Message, failure));
        _health.ReportBroken(broken);
        _applier.Fail(broken);
        return broken;
    }

    /// <param name="FirstIndex">Index of the leadership's no-op entry.</param>
    internal sealed record OwnLeadership(long Term, long FirstIndex);
}
