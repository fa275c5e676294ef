using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>Polls every manager for leadership claims. Complements the logs, which are lost when a disk is wiped.</summary>
internal sealed class LeaderWatch(ClusterAccess cluster, HistoryRecorder history)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private readonly ConcurrentDictionary<(long Term, string Leader), LeaderClaim> _first = new();
    private readonly ConcurrentDictionary<(long Term, string Leader), TimeSpan> _last = new();

    public IReadOnlyList<LeaderClaim> Claims => [.. _first.Values];

    /// <summary>Returns when a leader was last seen, or <c>null</c> if it never was.</summary>
    public TimeSpan? LastSeen(LeaderClaim claim) => _last.TryGetValue((claim.Term, claim.LeaderId), out var at) ? at : null;

    /// <summary>Polls until cancelled.</summary>
    public Task RunAsync(CancellationToken stop) => BackgroundWork.RepeatAsync(LookAsync, Interval, cluster.Time, stop);

    private async Task LookAsync(CancellationToken stop)
    {
        foreach (var (node, state) in (await cluster.ReplicasAsync(digest: false, stop)).Where(r => r.State.IsLeader))
        {
            _last[(state.Term, state.NodeID)] = history.Now;
            _first.TryAdd((state.Term, state.NodeID), new LeaderClaim(state.Term, state.NodeID, node, history.Now, Ready: true));
        }
    }
}
