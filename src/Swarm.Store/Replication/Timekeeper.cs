using Swarm.Model;

namespace Swarm.Store.Replication;

/// <summary>
/// Carries the store's time across the pauses between entries. A follower asks the leader, because an entry does not tell how old it is.
/// The leader writes an entry now and then, for its own next start.
/// </summary>
public sealed class Timekeeper(ReplicatedStore store, TimeProvider time)
{
    /// <summary>When all managers stop, the store's time loses at most this much of the time before.</summary>
    internal static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    /// <summary>Monotonic clocks drift apart by a few milliseconds in this time. With a lease, it is also the longest pause.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private volatile Leadership? _followed;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            // What fails here is tried again in the next round.
            await time.NextPollAsync(Interval, cancellation);
            await TryAskAsync(cancellation);
            var view = store.View;
            var mustMeasureLoss = view.Volumes.Any(volume => volume.Lease is { ExpiredAt: null });
            if (store.Leadership.IsLeader && (mustMeasureLoss || view.Now - view.Time >= MaxPause))
            {
                await store.CommitAsync(view.WriteClockHistory(history => history), cancellation);
            }
        }
    }

    /// <summary>Asks a leader that has not answered yet, so that a manager that has just started stamps no outdated time.</summary>
    /// <exception cref="NoLeaderException">It does not answer.</exception>
    internal async Task FollowAsync(CancellationToken cancellation)
    {
        if (_followed != store.Leadership && !await TryAskAsync(cancellation))
        {
            throw new NoLeaderException();
        }
    }

    /// <summary>The records of early releases have the time of day, so a leader that finds them begins no earlier than that.</summary>
    internal void BeginTerm()
    {
        if (store.View.Nodes.Any(node => node is { Manager: not null, Description: { EngineVersion.Length: > 0, HasStoreTime: false } }))
        {
            store.View.Clock.Reach(time.GetUtcNow());
        }
    }

    private async Task<bool> TryAskAsync(CancellationToken cancellation)
    {
        var leadership = store.Leadership;
        if (leadership is { IsLeader: false, LeaderId: { } leader } && leader != store.Consensus.NodeId)
        {
            if (await store.AskAsync(leader, cancellation) is not { } answer || store.Leadership != leadership)
            {
                return false;
            }

            store.View.Clock.Set(answer.Time);
        }

        _followed = leadership;
        return true;
    }
}
