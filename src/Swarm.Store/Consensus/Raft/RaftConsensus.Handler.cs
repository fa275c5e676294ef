using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Linux;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Handles the messages of other managers.</summary>
public sealed partial class RaftConsensus
{
    public async Task<ReadOnlyMemory<byte>> HandleAsync(string callerNodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (Diverged.IsCompleted)
        {
            throw new IOException(await Diverged);
        }

        try
        {
            return await (
                (RaftKind)request.Span[0] switch
                {
                    RaftKind.Append => OnAppendAsync(callerNodeId, request[1..]),
                    RaftKind.Vote => OnVoteAsync(callerNodeId, request[1..], cancellation),
                    RaftKind.PreVote => OnPreVoteAsync(callerNodeId, request[1..], cancellation),
                    RaftKind.SnapshotChunk => OnSnapshotChunkAsync(callerNodeId, request[1..], cancellation),
                    RaftKind.ReadIndex => OnReadIndexAsync(cancellation),
                    RaftKind.Resign => OnResignAsync(cancellation),
                    var kind => throw new InvalidDataException($"unknown Raft message kind {(byte)kind}"),
                }
            );
        }
        catch (InvalidDataException e)
        {
            LogRefused(callerNodeId, e.Message);
            throw;
        }
        catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException && _lifetime.IsCancellationRequested)
        {
            throw new IOException($"manager {NodeId} has stopped", e);
        }
    }

    /// <summary>
    /// Returns whether the caller was removed or left out by a quorum recovery, although it may still consider itself
    /// the leader. The only member accepts no other leader, regardless of its term, because another node could lead only
    /// with this node's vote, which it gives to no other.
    /// </summary>
    private bool IsFormerMember(string caller) => Voters() is [var only] && only == NodeId && caller != NodeId;

    /// <summary>
    /// A node that lacks the entries up to the present membership has not been added yet. Only an outdated candidate asks it, and
    /// takes it for the member that it was before it deleted its log (H17).
    /// </summary>
    private bool MayVoteFor(string candidate) =>
        !IsFormerMember(candidate) && (Voters().Contains(NodeId) || _log.LastIndex >= Math.Max(1, _files.Members.Latest.Index));

    private async Task<ReadOnlyMemory<byte>> OnAppendAsync(string caller, ReadOnlyMemory<byte> message)
    {
        if (IsFormerMember(caller))
        {
            return RaftPeer.ToMessage(
                new Result<ReplicationStatus>
                {
                    Term = _log.Term,
                    Value = new ReplicationStatus { Result = HeartbeatResult.Rejected, LastIndex = _log.LastIndex },
                }
            );
        }

        var append = ReadAppend(message);
        StopAtConflict(append.Term, append.PreviousIndex + 1, append.Entries.Select(entry => entry.Term));
        if (append.PreviousIndex > 0 && _log.IsCovered(append.PreviousIndex) && append.PreviousTerm < _machine.Snapshot?.Term)
        {
            // That entry is committed, so it matches. The core compares it with the snapshot's last one (H14).
            append = append with { PreviousTerm = _machine.Snapshot!.Term };
        }

        var answer = await _cluster.OnAppendAsync(caller, append);
        if (append.Term == _log.Term)
        {
            Elections.HearFrom(caller);
        }

        if (_tracker.Current.Term != _log.Term)
        {
            // The core does not report a change if this node missed a term without this leader.
            _tracker.Refresh();
        }

        return RaftPeer.ToMessage(answer);

        static AppendRequest ReadAppend(ReadOnlyMemory<byte> message)
        {
            var reader = new WireReader(message);
            return AppendRequest.Read(ref reader);
        }
    }

    private async Task<ReadOnlyMemory<byte>> OnVoteAsync(string caller, ReadOnlyMemory<byte> message, CancellationToken cancellation)
    {
        var (term, lastIndex, lastTerm) = ReadVote(message);
        if (!MayVoteFor(caller))
        {
            return RaftPeer.ToMessage(_log.Term, 0);
        }

        var result = await _cluster.OnVoteAsync(caller, term, lastIndex, lastTerm, cancellation);
        return RaftPeer.ToMessage(result.Term, result.Value ? (byte)1 : (byte)0);
    }

    private async Task<ReadOnlyMemory<byte>> OnPreVoteAsync(string caller, ReadOnlyMemory<byte> message, CancellationToken cancellation)
    {
        var (_, lastIndex, lastTerm) = ReadVote(message);
        var result = new Result<PreVoteResult> { Term = _log.Term, Value = PreVoteResult.RejectedByFollower };
        if (MayVoteFor(caller))
        {
            result = await _cluster.OnPreVoteAsync(caller, lastIndex, lastTerm, cancellation);
        }

        return new WireWriter().Number(result.Term).Byte((byte)result.Value).Number(_log.Syncs.Usual.Ticks).Written;
    }

    private async Task<ReadOnlyMemory<byte>> OnSnapshotChunkAsync(
        string caller,
        ReadOnlyMemory<byte> message,
        CancellationToken cancellation
    )
    {
        var chunk = ReadChunk(message);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _lifetime.Token);
        await _snapshotGate.WaitAsync(linked.Token);
        try
        {
            if (chunk.Term < _log.Term || IsFormerMember(caller))
            {
                return RaftPeer.ToMessage(_log.Term, (byte)HeartbeatResult.Rejected);
            }

            StopAtConflict(chunk.Term, chunk.Index, [chunk.SnapshotTerm]);

            // The leader sends no heartbeats during a snapshot, and each election would start the transfer again.
            await _cluster.OnAppendAsync(caller, new AppendRequest(chunk.Term, PreviousIndex: 0, PreviousTerm: 0, CommitIndex: 0, []));
            var snapshot = chunk.Index > _log.CommittedIndex ? Receive(caller, chunk) : null;
            if (!chunk.IsLast)
            {
                return RaftPeer.ToMessage(_log.Term, (byte)HeartbeatResult.Replicated);
            }

            var result = await _cluster.OnSnapshotAsync(caller, chunk, snapshot);
            return RaftPeer.ToMessage(result.Term, (byte)result.Value);
        }
        finally
        {
            _snapshotGate.Release();
        }

        static SnapshotChunk ReadChunk(ReadOnlyMemory<byte> message)
        {
            var reader = new WireReader(message);
            return SnapshotChunk.Read(ref reader);
        }
    }

    private async Task<ReadOnlyMemory<byte>> OnResignAsync(CancellationToken cancellation) =>
        new WireWriter().Byte(await ResignAsync(cancellation) ? (byte)1 : (byte)0).Written;

    private void StopAtConflict(long leaderTerm, long index, IEnumerable<long> terms)
    {
        if (_log.FindConflict(leaderTerm, index, terms) is { } conflict)
        {
            _diverged.TrySetResult(conflict);
            throw new IOException(conflict);
        }
    }

    private ReceivedSnapshot? Receive(string caller, SnapshotChunk chunk)
    {
        try
        {
            return _download.Add(caller, chunk);
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e))
        {
            _health.ReportFull(e);
            throw;
        }
    }

    private static (long Term, long LastIndex, long LastTerm) ReadVote(ReadOnlyMemory<byte> message)
    {
        var reader = new WireReader(message);
        return (reader.Number(), reader.Number(), reader.Number());
    }
}
