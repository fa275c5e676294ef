using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Store.Replication;

/// <summary>One log entry: transactions replicated together, each of which commits or fails atomically.</summary>
[MessagePackObject]
public sealed record LogBatch : VersionedRecord
{
    /// <summary>The store's time, as the proposer knows it. Every replica stamps the records with it.</summary>
    [Key(0)]
    public DateTimeOffset Time { get; init; }

    /// <summary>Node ID of the manager that waits for the results.</summary>
    [Key(1)]
    public string Proposer { get; init; } = "";

    [Key(2)]
    public ImmutableArray<LogTransaction> Transactions { get; init; } = [];

    /// <summary>The owner of each transaction. Entries of older versions have fewer or none.</summary>
    [Key(3)]
    public ImmutableArray<TransactionOwner> Owners { get; init; } = [];
}

/// <summary>
/// Identifies the manager whose caller waits for a transaction, and the transaction's number there. If the reply is
/// lost, the manager finds the outcome in the log by these.
/// </summary>
[MessagePackObject]
public sealed record TransactionOwner : VersionedRecord
{
    internal static readonly TransactionOwner None = new();

    [Key(0)]
    public string NodeId { get; init; } = "";

    [Key(1)]
    public long Number { get; init; }
}
