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

    /// <summary>Index of the last entry that was applied. With a digest, only entries that change the store count.</summary>
    public long AppliedIndex { get; init; }

    /// <summary>SHA-256 digest of the store at that index, or <c>null</c> if it was not requested.</summary>
    public string? Digest { get; init; }

    /// <summary>leader, follower or candidate. A manager of 1.4 sends neither this nor what follows.</summary>
    public string? State { get; init; }

    /// <summary>Differs between clusters, and between the sides of a recovery, whose indexes cannot be compared.</summary>
    public string? Lineage { get; init; }

    public long? LastIndex { get; init; }

    /// <summary>Index of the last entry that the manager knows to be committed.</summary>
    public long? CommitIndex { get; init; }

    /// <summary>The names of the voters in this manager's log, by their ids.</summary>
    public IReadOnlyDictionary<string, string>? Voters { get; init; }

    /// <summary>As many entries from the end of the log as were requested, oldest first.</summary>
    public IReadOnlyList<ConsensusEntry>? Entries { get; init; }

    /// <summary>The latest elections since the manager's start, oldest first.</summary>
    public IReadOnlyList<ConsensusElection>? Elections { get; init; }
}

/// <param name="Text">What the entry does, in words.</param>
public sealed record ConsensusEntry(long Index, long Term, string Text);

/// <param name="Outcome">won, lost, or withdrawn if the candidate's pre-vote has failed.</param>
/// <param name="Text">The votes and the reason, in words.</param>
public sealed record ConsensusElection(DateTimeOffset At, long Term, string CandidateID, string Outcome, string Text);
