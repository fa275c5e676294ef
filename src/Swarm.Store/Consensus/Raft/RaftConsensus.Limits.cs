using Swarm.Model;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Adapts the timeouts to the distance of the other managers, and to the slowest disk.</summary>
public sealed partial class RaftConsensus
{
    /// <summary>Interval between two measurements of the same member.</summary>
    internal static readonly TimeSpan MeasureEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>The only member has just its disk to look at, and wakes with the daemon's other loops.</summary>
    private static readonly TimeSpan MeasureAloneEvery = TimeSpan.FromSeconds(1);

    public TimeSpan RoundTrip => _limits.RoundTrip;

    TimeSpan IConsensus.WithElection(TimeSpan near) => near + (IConsensus.ElectionRoundTrips * _limits.ElectionDelay);

    bool IConsensus.HearsMajority => _cluster.Members is var members && members.Count(peer => peer.Responds) > members.Count / 2;

    /// <summary>The other members, and the node being added: its distance counts as well.</summary>
    private IEnumerable<RaftPeer> Others =>
        _cluster.Members.Where(peer => peer.IsRemote).Concat(_changes.Joining is { } joining ? [joining] : []);

    private async Task MeasureAsync(CancellationToken cancellation)
    {
        var isApplied = true;
        while (true)
        {
            _cluster.ThrowIfFailed();
            foreach (var peer in Others)
            {
                _ = peer.MeasureAsync(cancellation);
            }

            await _time.NextPollAsync(Others.Any() ? MeasureEvery : MeasureAloneEvery, cancellation);
            var sync = Others.Select(peer => peer.SyncTime).Append(_log.Syncs.Usual).Max();
            if (_limits.Update(Others.Select(peer => peer.RoundTrip).DefaultIfEmpty().Max(), _options.Ticks(), sync))
            {
                var limits = _limits.Current;
                LogLimits(
                    _limits.Delay.TotalMilliseconds,
                    limits.LowerElectionTimeout.TotalMilliseconds,
                    limits.UpperElectionTimeout.TotalMilliseconds
                );
                isApplied = false;
            }

            isApplied = isApplied || await _cluster.ApplyLimitsAsync(_limits.Current);
        }
    }
}
