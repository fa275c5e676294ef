namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Docker's election and heartbeat ticks, as multiples of our default timeouts. The election timeout is at least 30 ms
/// per election tick, and longer between distant managers; the leader sends a heartbeat every heartbeat tick.
/// </summary>
/// <param name="Election">0 if not set. Clamped to 10 to 1000.</param>
/// <param name="Heartbeat">0 if not set. Clamped to a tenth of the election ticks.</param>
public readonly record struct RaftTicks(uint Election, uint Heartbeat)
{
    public const uint Shortest = 10,
        Longest = 1000;
    private const double HeartbeatsPerElection = 10;

    public static RaftTicks Default { get; } = new(Shortest, 1);

    /// <summary>Factor by which the election timeout exceeds its default.</summary>
    internal double TimeoutFactor => Math.Clamp(Election, Shortest, Longest) / (double)Shortest;

    /// <summary>Factor by which the heartbeat period exceeds its default.</summary>
    internal double HeartbeatFactor => Math.Clamp(Heartbeat, 1, TimeoutFactor * Shortest / HeartbeatsPerElection);

    /// <summary>Whether the heartbeat tick is shorter than the election tick, as Docker requires.</summary>
    public bool IsValid => Heartbeat == 0 || Election == 0 || Heartbeat < Election;

    /// <summary>Returns these values, with unset ones taken from <paramref name="other"/>.</summary>
    public RaftTicks Or(RaftTicks other) => new(Election > 0 ? Election : other.Election, Heartbeat > 0 ? Heartbeat : other.Heartbeat);
}
