using System.Runtime.CompilerServices;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Adapts our log to DotNext. <see cref="IPersistentState"/> cannot be implemented directly because one setter is
/// internal, but a subclass of an existing implementation can reimplement it. This class therefore inherits from
/// <see cref="WriteAheadLog"/>, reimplements every member, and never runs its constructor: apart from the membership
/// property, nothing of the base class is used (decision 4).
/// </summary>
internal sealed class CoreLog : WriteAheadLog, IPersistentState
{
    private RaftLog _log = null!;
    private RaftStateMachine _machine = null!;

    private CoreLog()
        : base(null!, null!) { }

    internal static CoreLog Create(RaftLog log, RaftStateMachine machine)
    {
        var core = (CoreLog)RuntimeHelpers.GetUninitializedObject(typeof(CoreLog));
        GC.SuppressFinalize(core);
        core._log = log;
        core._machine = machine;
        return core;
    }

    /// <summary>The node whose request for a vote the core is handling, under the name of a member (H13).</summary>
    internal ClusterMemberId? Candidate { get; set; }

    int IPersistentState.Version => 0;

    bool IAuditTrail.IsLogEntryLengthAlwaysPresented => true;

    long IPersistentState.Term => _log.Term;

    long IAuditTrail.LastCommittedEntryIndex => _log.CommittedIndex;

    long IAuditTrail.LastEntryIndex => _log.LastIndex;

    Task IAuditTrail.InitializeAsync(CancellationToken token) => _log.StartAsync(token);

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => _log.IsVotedFor(Candidate ?? id);

    ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token)
    {
        _log.Vote(_log.Term + 1, MemberBytes.Of(member));
        return new(_log.Term);
    }

    ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token)
    {
        if (resetLastVote)
        {
            _log.Vote(term, []);
        }
        else
        {
            _log.AdvanceTerm(term);
        }

        return ValueTask.CompletedTask;
    }

    ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token)
    {
        _log.Vote(_log.Term, MemberBytes.Of(Candidate ?? member));
        return ValueTask.CompletedTask;
    }

    ValueTask IAuditTrail.WaitForApplyAsync(CancellationToken token) => _log.WaitForApplyAsync(_log.AppliedIndex + 1, token);

    ValueTask IAuditTrail.WaitForApplyAsync(long index, CancellationToken token) => _log.WaitForApplyAsync(index, token);

    ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token) => _log.CommitAsync(endIndex, token);

    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        var noOp = typeof(TEntry) == typeof(EmptyLogEntry);
        var content = noOp ? default : await ContentOfAsync(entry, token);
        return await _log.AppendAsLeaderAsync(
            entry.Term,
            KindOf(entry, content),
            content,
            (entry as IInputLogEntry)?.Context as Proposal,
            noOp,
            token
        );
    }

    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries,
        long startIndex,
        bool skipCommitted,
        CancellationToken token
    )
    {
        var items = new List<LogItem>((int)entries.RemainingCount);
        while (await entries.MoveNextAsync())
        {
            // Copied because the received content is a slice of a larger message.
            var content = (await ContentOfAsync(entries.Current, token)).ToArray();
            items.Add(new LogItem(startIndex + items.Count, entries.Current.Term, KindOf(entries.Current, content), content));
        }

        // Not cancellable: a follower that gave up halfway would only receive the entries again.
        await _log.AppendAsFollowerAsync(items, CancellationToken.None);
    }

    ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token) =>
        entry is ReceivedSnapshot snapshot && snapshot.Index == startIndex
            ? _log.InstallAsync(snapshot, token)
            : throw new NotSupportedException("only snapshots can be appended at an index");

    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader,
        long startIndex,
        long endIndex,
        CancellationToken token
    )
    {
        if (!reader.LogEntryMetadataOnly)
        {
            // The core queues up to 16 replication rounds for a slow or distant member. Each one asks only for the
            // entries that existed when it was queued. Also send what was committed since then, or the member would
            // stay 16 round trips behind.
            endIndex = Math.Max(endIndex, _log.CommittedIndex);
        }

        if (startIndex > endIndex)
        {
            return reader.ReadAsync<CoreEntry, CoreEntry[]>([], null, token);
        }

        ArgumentOutOfRangeException.ThrowIfGreaterThan(endIndex, _log.LastIndex);
        if (reader.LogEntryMetadataOnly && startIndex == endIndex && !_log.IsCovered(startIndex) && _log.FindTerm(startIndex) is { } term)
        {
            return reader.ReadAsync<CoreEntry, CoreEntry[]>([new CoreEntry(term, LogItemKind.Empty, default)], null, token);
        }

        // The entry at the base may still be in memory, but the term of the one before it is gone, and the follower compares that.
        var items = startIndex <= _log.BaseIndex ? [] : _log.Read(startIndex, endIndex);
        if (items.Count > 0)
        {
            return reader.ReadAsync<CoreEntry, CoreEntry[]>(
                [.. items.Select(item => new CoreEntry(item.Term, item.Kind, item.Content))],
                null,
                token
            );
        }

        var snapshot = _machine.Snapshot
            ?? throw new InvalidOperationException($"entry {startIndex} is neither in the log nor in a snapshot");
        return reader.ReadAsync<CoreEntry, CoreEntry[]>(
            [new CoreEntry(snapshot.Term, LogItemKind.Empty, default, isSnapshot: true)],
            snapshot.Index,
            token
        );
    }

    private static LogItemKind KindOf<TEntry>(TEntry entry, ReadOnlyMemory<byte> content)
        where TEntry : IRaftLogEntry =>
        entry.IsConfiguration ? LogItemKind.Members
        : content.IsEmpty ? LogItemKind.Empty
        : LogItemKind.Data;

    private static async ValueTask<ReadOnlyMemory<byte>> ContentOfAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry => entry.TryGetMemory(out var memory) ? memory : await entry.ToByteArrayAsync(token: token);
}
