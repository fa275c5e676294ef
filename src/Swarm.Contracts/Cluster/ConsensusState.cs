namespace Swarm.Api.Wire;

/// <summary>The state of one manager's replica and its own view of the leadership, for diagnosis.</summary>
public sealed record ConsensusState
{
    public string NodeID { get; init; } = "";
    public long Term { get; init; }

    /// <summary>The leader's node id, or empty if the manager knows no leader.</summary>
    public string LeaderID { get; init; } = "";

    /// <summary>Whether the manager is the leader and has applied all entries of earlier terms.</summary>
    public bool IsLeader { get; init; }

    /// <summary>Index of the last entry that was applied to the store.</summary>
    public long AppliedIndex { get; init; }

    /// <summary>SHA-256 digest of the store at that index, or <c>null</c> if it was not requested.</summary>
    public string? Digest { get; init; }
}
