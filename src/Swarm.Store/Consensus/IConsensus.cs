namespace Swarm.Store.Consensus;

/// <summary>The outcome of one proposed entry.</summary>
public enum ProposeStatus : byte
{
    /// <summary>A majority stores the entry durably, and it is applied on this node.</summary>
    Committed = 0,

    /// <summary>This node is not the leader; nothing was appended.</summary>
    NotLeader = 1,

    /// <summary>Leadership was lost while the entry was in flight: it may or may not commit.</summary>
    Unknown = 2,

    TooLarge = 3,
}

public readonly record struct ProposeResult(ProposeStatus Status, long Index);

/// <summary>The state machine fed by the log. Called by one thread at a time, in log order.</summary>
public interface IReplicatedState
{
    void Apply(long index, long term, ReadOnlyMemory<byte> entry);

    /// <summary>
    /// Captures a consistent copy of the state without blocking <see cref="Apply"/> for long. The returned action
    /// writes it later, on another thread.
    /// </summary>
    Action<Stream> Capture();

    void Restore(Stream snapshot);
}

/// <summary>
/// The replication interface below the store. There are two implementations: DotNext's Raft with our guards
/// (docs/architecture/store.md), and an in-memory one on virtual time. Both pass the same contract tests.
/// </summary>
public interface IConsensus : IPeerHandler, IAsyncDisposable
{
    /// <summary>First message kind that belongs to the store. Lower values belong to the consensus.</summary>
    const byte FirstStoreKind = 0x40;

    /// <summary>A leader's maximum silence, the votes, and the first commit of its successor.</summary>
    internal const int ElectionRoundTrips = 16;

    string NodeId { get; }

    Leadership Leadership { get; }

    /// <summary>
    /// Recovers from disk, founds the cluster, or waits to be added, and then participates. Call once, before anything
    /// else.
    /// </summary>
    Task StartAsync(CancellationToken cancellation);

    /// <summary>
    /// Raised when <see cref="Leadership"/> changes. IsLeader is reported only after all entries of earlier terms are
    /// applied.
    /// </summary>
    event Action<Leadership>? LeadershipChanged;

    IReadOnlyList<ConsensusMember> Members { get; }

    /// <summary>Why this node cannot lead, or <c>null</c> if no reason is known.</summary>
    string? Fault { get; }

    /// <summary>Why this node's last snapshot failed, or <c>null</c> if it did not. The log grows until one succeeds.</summary>
    string? SnapshotFault { get; }

    /// <summary>Measured round trip to the farthest member, or zero if unknown.</summary>
    TimeSpan RoundTrip { get; }

    /// <summary>Returns the timeout for a call that may have to wait for an election.</summary>
    /// <param name="near">Timeout for managers close to each other.</param>
    TimeSpan WithElection(TimeSpan near) => near + (ElectionRoundTrips * RoundTrip);

    /// <summary>Whether a majority of the members, this node included, is known to have responded in the last seconds.</summary>
    bool HearsMajority { get; }

    /// <summary>Maximum entry size in bytes.</summary>
    int MaxEntrySize { get; }

    /// <param name="term">
    /// The leadership term that the entry belongs to. Nothing is appended if this node now leads in another term.
    /// </param>
    Task<ProposeResult> ProposeAsync(ReadOnlyMemory<byte> entry, long term, CancellationToken cancellation);

    /// <summary>
    /// Linearizable read barrier: the leader confirms its leadership with a majority, and the call returns once this
    /// node has applied everything committed before the call. Returns a term in which that leader leads: entries of
    /// earlier terms are applied here or never will be.
    /// </summary>
    /// <exception cref="NoLeaderException">No leader answered in time.</exception>
    ValueTask<long> ReadBarrierAsync(CancellationToken cancellation);

    /// <summary>
    /// Records that the leader of <paramref name="term"/> committed its entry at <paramref name="index"/>, so this node
    /// need not wait for the next heartbeat.
    /// </summary>
    void LearnCommit(long index, long term);

    /// <summary>Returns once this node has applied the entry at <paramref name="index"/>.</summary>
    ValueTask WaitForApplyAsync(long index, CancellationToken cancellation);

    /// <summary>
    /// Leader only. Returns the members, of which only those are reachable that follow the log after this call has begun.
    /// <see cref="Members"/> tells of the last heartbeat, since which a member may have died or returned.
    /// </summary>
    /// <param name="areEnough">Says when the caller need not wait for the others.</param>
    /// <exception cref="NotLeadingException">This node is not the leader, or ceases to be.</exception>
    Task<IReadOnlyList<ConsensusMember>> ConfirmMembersAsync(
        Func<IReadOnlyList<ConsensusMember>, bool> areEnough,
        CancellationToken cancellation
    );

    /// <summary>
    /// Leader only: brings the node up to date, then lets it vote. Returns false if it could not catch up or is already
    /// a member.
    /// </summary>
    /// <exception cref="NotLeadingException">This node is not the leader.</exception>
    Task<bool> AddMemberAsync(string nodeId, CancellationToken cancellation);

    /// <summary>
    /// Leader only. Returns false if the node is not a member. The leader cannot remove itself: transfer the leadership
    /// first, then ask the new leader.
    /// </summary>
    /// <exception cref="NotLeadingException">This node is not the leader.</exception>
    Task<bool> RemoveMemberAsync(string nodeId, CancellationToken cancellation);

    /// <summary>
    /// Steps down so that another member wins the next election. Does nothing on a node that is not the leader.
    /// </summary>
    Task TransferLeadershipAsync(CancellationToken cancellation);
}

/// <summary>The operation requires the leader. Nothing was changed.</summary>
public sealed class NotLeadingException() : Exception("this manager is not the leader of the swarm");

/// <summary>
/// Carries consensus messages between managers, addressed by node ID: over the cluster's mutual TLS in production, over
/// a queue in tests.
/// </summary>
public interface IPeerTransport
{
    /// <summary>
    /// Sends one request and returns the response. The caller limits the time with <paramref name="cancellation"/>.
    /// </summary>
    /// <exception cref="PeerUnreachableException">The request was not delivered (unknown address, connection refused).</exception>
    /// <exception cref="IOException">The peer did not respond; it may have received the request.</exception>
    Task<ReadOnlyMemory<byte>> CallAsync(string nodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation);
}

/// <summary>
/// The receiving side of <see cref="IPeerTransport"/>. The caller's node ID comes from its certificate.
/// </summary>
public interface IPeerHandler
{
    Task<ReadOnlyMemory<byte>> HandleAsync(string callerNodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation);
}

/// <summary>The request was not delivered, so it is safe to retry.</summary>
public sealed class PeerUnreachableException(string message, Exception? inner = null) : IOException(message, inner);
