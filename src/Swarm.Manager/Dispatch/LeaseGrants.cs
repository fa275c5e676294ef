using System.Collections.Concurrent;
using System.Collections.Immutable;
using Swarm.Manager.Features.Volumes.Switching;
using Swarm.Manager.Loops;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Grants the leases of tasks during one term, and knows for how long each node has asked for none. Thread-safe.</summary>
internal sealed class LeaseGrants(IObjectStore store, TimeProvider time)
{
    /// <summary>A node with leases sends its heartbeats at least this often, whatever the cluster's period is.</summary>
    internal static readonly TimeSpan Renewal = TimeSpan.FromSeconds(1);

    private const int MaxAttempts = 16;

    private readonly long _term = store.Leadership.Term;
    private readonly long _termStart = time.GetTimestamp();
    private readonly ConcurrentDictionary<string, long> _askedAt = new(StringComparer.Ordinal);

    /// <summary>All leases of the node began earlier: a former leader's before this term, and ours before their request.</summary>
    internal TimeSpan SilenceOf(string nodeId) => time.GetElapsedTime(_askedAt.GetValueOrDefault(nodeId, _termStart));

    /// <param name="held">What the node has reported.</param>
    /// <exception cref="RpcFault">This manager may not be the leader any more.</exception>
    internal async Task<ImmutableArray<TaskLease>> GrantAsync(
        NodeSession session,
        ImmutableArray<TaskLease> held,
        CancellationToken cancellation
    )
    {
        if (!LeaseRound.IsDue(store.View, session.NodeId, held))
        {
            return [];
        }

        _askedAt[session.NodeId] = time.GetTimestamp();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // A node that is down must first register, which conflicts with the expiry. A session that has ended has an outdated report.
            var view = await ReadAsLeaderAsync(cancellation);
            if (NodeHealth.IsLost(view.Nodes.Find(session.NodeId)) || session.Ended.IsCancellationRequested)
            {
                return [];
            }

            var round = LeaseRound.Of(view, session.NodeId, held);
            var records = round.Records.Aggregate(new StoreTransaction { Term = _term }, (all, volume) => all.Update(volume));
            if (records.Count == 0 || (await store.CommitAsync(records, cancellation)).IsCommitted)
            {
                return round.Grants;
            }
        }

        throw new RpcFault(RpcStatus.Unavailable, $"the leases of node {session.NodeId} could not be recorded, try again");
    }

    /// <summary>A majority confirms that no later leader was elected before the request, which would count the silence too early.</summary>
    private async Task<StoreView> ReadAsLeaderAsync(CancellationToken cancellation)
    {
        var view = await LeaderRead.ConfirmAsync(store, cancellation);
        var leadsThisTerm = store.Leadership is { IsLeader: true } leadership && leadership.Term == _term;
        if (!leadsThisTerm)
        {
            throw new RpcFault(RpcStatus.NotLeader, "this node is no longer the leader of the swarm");
        }

        return view;
    }
}
