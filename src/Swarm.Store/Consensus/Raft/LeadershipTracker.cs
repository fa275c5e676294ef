using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Tracks the leader in a single loop. Reports this node as the leader only after all entries of earlier terms are
/// applied.
/// </summary>
internal sealed partial class LeadershipTracker(string nodeId, GuardedCluster cluster, RaftLog log, ILogger logger)
{
    private readonly WakeUp _wakeUp = new();
    private volatile Leadership _current = Leadership.None;
    private CancellationTokenSource _tenure = new();

    internal event Action<Leadership>? Changed;

    internal Leadership Current => _current;

    /// <summary>Cancelled at the next change of <see cref="Current"/>.</summary>
    internal CancellationToken Tenure => Volatile.Read(ref _tenure).Token;

    /// <summary>Schedules another check of who the leader is.</summary>
    internal void Refresh() => _wakeUp.Set();

    /// <summary>Lets requests that outlive the store find no leader. Call it when the loop has ended.</summary>
    internal void End() => Publish(_current with { LeaderId = null, IsLeader = false });

    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _wakeUp.WaitAndResetAsync(cancellation);
            if (cluster.Leader?.NodeId == nodeId && log.Leadership is { } own)
            {
                Publish(new Leadership(nodeId, own.Term, false));
                if (await WaitUntilReadyAsync(own, cancellation) is { IsCancellationRequested: false } leading)
                {
                    await LeadAsync(own, leading, cancellation);
                }
            }

            var leader = cluster.Leader?.NodeId;
            Publish(new Leadership(leader == nodeId ? null : leader, log.Term, false));
        }
    }

    /// <summary>
    /// Waits until the no-op entry of this leadership, and therefore every entry of earlier terms, is applied. Returns
    /// the leadership's cancellation token, already cancelled if the leadership ended first.
    /// </summary>
    private async Task<CancellationToken> WaitUntilReadyAsync(RaftLog.OwnLeadership own, CancellationToken cancellation)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var applied = log.WaitForApplyAsync(own.FirstIndex, linked.Token).AsTask();
        var changed = _wakeUp.WaitAsync(linked.Token);
        await Task.WhenAny(applied, changed);
        await linked.CancelAsync();
        await Task.WhenAll(applied, changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return applied.IsCompletedSuccessfully ? cluster.LeadershipToken : new CancellationToken(canceled: true);
    }

    private async Task LeadAsync(RaftLog.OwnLeadership own, CancellationToken leading, CancellationToken cancellation)
    {
        Publish(new Leadership(nodeId, own.Term, true));
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var end = leading.UnsafeRegister(static source => ((TaskCompletionSource)source!).TrySetResult(), ended);
        await ended.Task.WaitAsync(cancellation);
        LogLeadershipLost(own.Term);
    }

    private void Publish(Leadership leadership)
    {
        if (_current != leadership)
        {
            _current = leadership;
            Log(leadership);
            Changed?.Invoke(leadership);

            // Never disposed: it has no timer, and a concurrent read may be about to link to it. CancelAsync runs the
            // continuations on other threads, not in this loop.
            _ = Interlocked.Exchange(ref _tenure, new CancellationTokenSource()).CancelAsync();
        }
    }

    private void Log(Leadership leadership)
    {
        switch (leadership.LeaderId)
        {
            case null:
                LogNoLeader(leadership.Term);
                break;
            case var leader when leader == nodeId:
                LogLeadership(leader, leadership.Term, leadership.IsLeader);
                break;
            case var leader:
                LogFollowing(leader, leadership.Term);
                break;
        }
    }

    [LoggerMessage(2041, LogLevel.Information, "no leader is known in term {Term}")]
    private partial void LogNoLeader(long term);

    [LoggerMessage(2042, LogLevel.Information, "following {Leader} in term {Term}")]
    private partial void LogFollowing(string leader, long term);

    [LoggerMessage(2011, LogLevel.Information, "{Leader} is the leader in term {Term} (ready: {Ready})")]
    private partial void LogLeadership(string leader, long term, bool ready);

    [LoggerMessage(2012, LogLevel.Warning, "lost leadership in term {Term}")]
    private partial void LogLeadershipLost(long term);
}
