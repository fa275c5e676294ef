using System.Collections.Immutable;
using MessagePack;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Inspection;

public enum RaftRole : byte
{
    Follower = 0,
    Candidate = 1,
    Leader = 2,
}

/// <summary>What one manager says about its part in the consensus. It needs no quorum.</summary>
[MessagePackObject]
public sealed record ReplicaReport
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    [Key(1)]
    public RaftRole Role { get; init; }

    [Key(2)]
    public long Term { get; init; }

    /// <summary>Empty if the manager knows no leader.</summary>
    [Key(3)]
    public string LeaderId { get; init; } = "";

    [Key(4)]
    public long LastIndex { get; init; }

    [Key(5)]
    public long CommitIndex { get; init; }

    [Key(6)]
    public long AppliedIndex { get; init; }

    [Key(7)]
    public ImmutableArray<string> Voters { get; init; } = [];

    /// <summary>The end of the log, oldest first.</summary>
    [Key(8)]
    public ImmutableArray<DescribedEntry> Entries { get; init; } = [];

    [Key(9)]
    public ImmutableArray<Election> Elections { get; init; } = [];
}

[MessagePackObject]
public sealed record DescribedEntry
{
    [Key(0)]
    public long Index { get; init; }

    [Key(1)]
    public long Term { get; init; }

    [Key(2)]
    public string Text { get; init; } = "";
}
