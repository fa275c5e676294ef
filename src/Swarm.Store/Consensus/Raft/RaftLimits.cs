using System.Collections.Concurrent;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// The current timeouts of the consensus. Those of <see cref="RaftOptions"/> apply while every other manager is within
/// <see cref="Near"/>; beyond that they grow in proportion to the farthest one or the slowest disk. Timeouts only affect how long a member
/// waits, never correctness, so they may differ between members.
/// </summary>
internal sealed class RaftLimits(RaftOptions options)
{
    /// <summary>
    /// Longest round trip that does not lengthen the timeouts. A vote has time for three such round trips, and a
    /// follower misses at least four heartbeats before it starts an election.
    /// </summary>
    internal static readonly TimeSpan Near = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Longer round trips are capped at this value: a delay that long indicates a slow member rather than a distant
    /// one.
    /// </summary>
    internal static readonly TimeSpan Farthest = TimeSpan.FromSeconds(1);

    /// <summary>Longer syncs are capped at this value. One of a second takes two if it waits for another writer.</summary>
    private static readonly TimeSpan SlowestSync = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Ratio between the old and the new distance below which restarting a follower's timer is not worthwhile.
    /// </summary>
    private const double SmallestChange = 1.25;

    /// <summary>Bytes that TCP sends in the first round trip (RFC 6928). Later ones carry more.</summary>
    private const double BytesPerRoundTrip = 14_600;

    /// <summary>A message must get through a link this slow. One that times out is only sent again.</summary>
    private const double LeastBytesPerSecond = 500_000;

    private readonly ConcurrentDictionary<string, RoundTrips> _roundTrips = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private readonly RaftOptions _near = options;
    private volatile RaftOptions _current = options;
    private double _distance = 1;
    private RaftTicks _ticks = RaftTicks.Default;
    private long _roundTrip;
    private long _delay;

    internal RaftOptions Current => _current;

    /// <summary>Round trip to the farthest member.</summary>
    internal TimeSpan RoundTrip => new(Volatile.Read(ref _roundTrip));

    /// <summary>The longer of <see cref="RoundTrip"/> and the slowest member's sync. A vote takes one round trip and two syncs.</summary>
    internal TimeSpan Delay => new(Volatile.Read(ref _delay));

    /// <summary><see cref="Delay"/>, or the one at which the timeouts would be as long as the ticks have made them.</summary>
    internal TimeSpan ElectionDelay
    {
        get
        {
            lock (_lock)
            {
                return _ticks.TimeoutFactor > 1 ? Near * _distance * _ticks.TimeoutFactor : Delay;
            }
        }
    }

    /// <summary>Returns the extra time for a message of this size, in addition to the timeout for small ones.</summary>
    internal TimeSpan TransferTime(int bytes) =>
        (RoundTrip * (bytes / BytesPerRoundTrip)) + TimeSpan.FromSeconds(bytes / LeastBytesPerSecond);

    /// <summary>
    /// Returns the measurements of a node. They are kept while this process runs, so a member that is added again is
    /// already known.
    /// </summary>
    internal RoundTrips MeasurementsOf(string nodeId) => _roundTrips.GetOrAdd(nodeId, static _ => new RoundTrips());

    /// <returns>Whether <see cref="Current"/> changed.</returns>
    internal bool Update(TimeSpan farthest, RaftTicks ticks, TimeSpan sync = default)
    {
        lock (_lock)
        {
            var roundTrip = farthest < Farthest ? farthest : Farthest;
            Volatile.Write(ref _roundTrip, roundTrip.Ticks);
            Volatile.Write(ref _delay, Math.Clamp(sync.Ticks, roundTrip.Ticks, SlowestSync.Ticks));
            var distance = Math.Max(1, Delay / Near);
            var isSimilar =
                distance == _distance || (distance > 1 && distance < _distance * SmallestChange && distance > _distance / SmallestChange);
            if (isSimilar && ticks == _ticks)
            {
                return false;
            }

            (_distance, _ticks) = (distance, ticks);
            var stretch = distance * ticks.TimeoutFactor;
            _current = _near with
            {
                LowerElectionTimeout = _near.LowerElectionTimeout * stretch,
                UpperElectionTimeout = _near.UpperElectionTimeout * stretch,
                Heartbeat = _near.Heartbeat * ticks.HeartbeatFactor,
                AppendTimeout = _near.AppendTimeout * stretch,
                SettleTimeout = _near.SettleTimeout * stretch,

                // A follower receives no heartbeat while a message is in transit.
                MaxAppendBytes = (int)(_near.MaxAppendBytes / Math.Max(1, roundTrip / Near)),
            };
            return true;
        }
    }
}
