using Swarm.Model;
using Swarm.Store.Replication;

namespace Swarm.Daemon.Managers;

/// <summary>Reports a follower whose state differs from the leader's. It keeps serving, because either of the two may be wrong.</summary>
internal sealed class StateWatch(ReplicatedStore store, ConditionBoard board, TimeProvider time)
{
    internal const string Topic = "state";

    /// <summary>A comparison hashes the whole store, so a large one is compared less often.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10),
        PausePerRecord = TimeSpan.FromMilliseconds(10);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Interval + (PausePerRecord * (store.View.Services.Count + store.View.Tasks.Count)), time, cancellation);
            if (store.Leadership.IsLeader)
            {
                board.Replace(Topic, []);
            }
            else if (store.Leadership.LeaderId is { } leader && await store.Comparison.IsEqualToAsync(leader, cancellation) is { } isEqual)
            {
                board.Replace(Topic, isEqual ? [] : [DiffersFrom(store.View.Nodes.Find(leader)?.Description.Hostname ?? leader)]);
            }
        }
    }

    private static Condition DiffersFrom(string leader) =>
        Condition.Failure(
            Topic,
            "digest",
            $"this manager's state differs from that of the leader {leader}",
            "run swarm backup on both; then demote this manager, or the leader if all others report this, and promote it again"
        );
}
