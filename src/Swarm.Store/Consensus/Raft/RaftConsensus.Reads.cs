using DotNext.Net.Cluster.Consensus.Raft;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Linearizable reads. The leader confirms its leadership with a majority; other nodes ask the leader for the index to
/// wait for (docs/architecture/store.md, H3).
/// </summary>
public sealed partial class RaftConsensus
{
    public async ValueTask<long> ReadBarrierAsync(CancellationToken cancellation)
    {
        // Read the token first: if it is cancelled too early, the caller only retries.
        var tenure = _tracker.Tenure;
        var leadership = _tracker.Current;
        if (leadership.IsLeader)
        {
            // The only voter need not confirm its leadership, because no other manager can lead or commit.
            var isCurrent = IsAloneAndCurrent && _log.Leadership?.Term == leadership.Term;
            await (isCurrent ? ValueTask.CompletedTask : LeadBarrierAsync(cancellation));
            return leadership.Term;
        }

        if (leadership.LeaderId is not { } leader || leader == NodeId)
        {
            throw new NoLeaderException();
        }

        using var linked = CancellationTokenSource.CreateLinkedTokenSource(tenure, cancellation);
        try
        {
            var answer = await _transport.CallAsync(leader, new WireWriter().Byte((byte)RaftKind.ReadIndex).Written, linked.Token);
            if (ReadIndex(answer) is not { } read)
            {
                throw new NoLeaderException();
            }

            await _log.WaitForApplyAsync(read.Index, cancellation);
            return read.Term;
        }
        catch (Exception e) when (e is IOException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // The previous leader was unreachable, and another one has been elected meanwhile.
            throw new NoLeaderException();
        }
    }

    public async Task<IReadOnlyList<ConsensusMember>> ConfirmMembersAsync(
        Func<IReadOnlyList<ConsensusMember>, bool> areEnough,
        CancellationToken cancellation
    )
    {
        var tenure = _tracker.Tenure;
        if (!_tracker.Current.IsLeader)
        {
            throw new NotLeadingException();
        }

        var confirmations = _cluster.Members.ToDictionary(peer => peer.NodeId, peer => peer.ConfirmAsync());
        _announcements.Set();

        // A round that is under way may have to time out before the next begins.
        using var timer = new CancellationTokenSource(_options.RequestTimeout + _limits.Current.AppendTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource([timer.Token, tenure, cancellation]);
        try
        {
            await Task.WhenEach(confirmations.Values).AnyAsync(_ => areEnough(Confirmed()), linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            if (tenure.IsCancellationRequested)
            {
                throw new NotLeadingException();
            }
        }

        return Confirmed();

        IReadOnlyList<ConsensusMember> Confirmed() =>
            [.. Members.Select(member => member with { Reachable = confirmations.GetValueOrDefault(member.NodeId)?.IsCompleted == true })];
    }

    private async Task<ReadOnlyMemory<byte>> OnReadIndexAsync(CancellationToken cancellation)
    {
        if (_tracker.Current is not { IsLeader: true } leadership)
        {
            return new WireWriter().Byte(0).Written;
        }

        try
        {
            await LeadBarrierAsync(cancellation);
            return new WireWriter().Byte(1).Number(_log.AppliedIndex).Number(leadership.Term).Written;
        }
        catch (NoLeaderException)
        {
            return new WireWriter().Byte(0).Written;
        }
    }

    /// <summary>
    /// Confirms with a majority that this node is still the leader, and waits until everything committed before is
    /// applied.
    /// </summary>
    /// <remarks>The core's own barrier loops without a pause if this node has stepped down and does not know another
    /// leader yet (H11).</remarks>
    private async ValueTask LeadBarrierAsync(CancellationToken cancellation)
    {
        var leading = _cluster.LeadershipToken;
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(leading, cancellation);
        try
        {
            var index = _log.LastIndex;
            await _cluster.ForceReplicationAsync(linked.Token);
            await _log.WaitForApplyAsync(index, linked.Token);
        }
        catch (Exception e)
            when (e is QuorumUnreachableException or NotLeaderException or ObjectDisposedException
                || (e is OperationCanceledException && !cancellation.IsCancellationRequested)
            )
        {
            throw new NoLeaderException();
        }
    }

    /// <summary>Reads the reply to <see cref="RaftKind.ReadIndex"/>.</summary>
    private static (long Index, long Term)? ReadIndex(ReadOnlyMemory<byte> answer)
    {
        var reader = new WireReader(answer);
        return reader.Byte() == 0 ? null : (reader.Number(), reader.Number());
    }
}
