namespace Swarm.Store;

/// <summary>The current leader of the managers, as known to this node.</summary>
/// <param name="LeaderId">Node ID of the leader, or <c>null</c> if none is known.</param>
/// <param name="IsLeader">Whether this node is the leader and has applied everything committed before its term.</param>
public sealed record Leadership(string? LeaderId, long Term, bool IsLeader)
{
    public static readonly Leadership None = new(null, 0, false);
}

/// <summary>A consensus member, identified by node ID because its address may change.</summary>
/// <param name="Reachable">Known only to the leader; <c>null</c> on other nodes.</param>
public sealed record ConsensusMember(string NodeId, bool Voter, bool? Reachable);

/// <summary>The replicated object store, as used by the control loops and the API.</summary>
public interface IObjectStore
{
    /// <summary>
    /// The newest view applied on this node. It may lag behind the leader; see <see cref="ReadAsync"/>.
    /// </summary>
    StoreView View { get; }

    Leadership Leadership { get; }

    /// <summary>
    /// Performs a linearizable read: the returned view contains everything acknowledged before the call.
    /// </summary>
    /// <exception cref="NoLeaderException">No leader answered in time.</exception>
    ValueTask<StoreView> ReadAsync(CancellationToken cancellation);

    /// <summary>
    /// Commits a transaction through the leader. On <see cref="CommitStatus.Committed"/>, a majority has the entry on
    /// disk and this node's <see cref="View"/> contains it.
    /// </summary>
    Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation);

    /// <summary>
    /// Returns the voting managers and which of them respond to the leader. Reachability is unknown if the leader does
    /// not respond.
    /// </summary>
    Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation);

    /// <summary>Why this manager cannot lead, such as a full disk, or <c>null</c> if no reason is known.</summary>
    string? Fault { get; }

    /// <summary>Delivers every commit applied after <see cref="StoreWatch.Start"/> exactly once and in order.</summary>
    StoreWatch Watch();

    /// <summary>
    /// Returns the current leadership and then its changes. Intermediate values may be skipped, the latest never.
    /// </summary>
    IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation);
}

/// <summary>The cluster has no leader followed by a majority.</summary>
/// <param name="fault">Why this manager cannot lead, or <c>null</c> if no reason is known.</param>
public sealed class NoLeaderException(string? fault)
    : Exception(
        fault is null
            ? "The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of "
                + "the managers are online."
            : "The swarm does not have a leader that this manager can follow, so try another manager. "
                + $"This manager cannot write its log: {fault}"
    )
{
    public NoLeaderException()
        : this(fault: null) { }
}
