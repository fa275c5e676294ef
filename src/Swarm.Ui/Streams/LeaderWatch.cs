using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Streams;

/// <summary>Remembers since when this manager has had no leader. Thread-safe.</summary>
internal sealed class LeaderWatch(IObjectStore store, TimeProvider time)
{
    private volatile LeaderLoss? _loss;

    /// <summary>Is <c>null</c> while this manager has a leader.</summary>
    internal LeaderLoss? Loss => _loss;

    internal async Task RunAsync(CancellationToken cancellation)
    {
        var hasHadLeader = false;
        await foreach (var leadership in store.WatchLeadershipAsync(cancellation))
        {
            hasHadLeader |= leadership.LeaderId is not null;
            _loss = leadership.LeaderId is null ? _loss ?? new LeaderLoss(time.GetUtcNow(), IsSinceStart: !hasHadLeader) : null;
        }
    }
}
