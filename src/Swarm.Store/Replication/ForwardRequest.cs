using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Store.Replication;

/// <summary>A batch of transactions that a follower forwards to the leader. <see cref="Changes"/> is the first one.</summary>
[MessagePackObject]
public sealed record ForwardRequest : VersionedRecord
{
    [Key(0)]
    public ImmutableArray<StoredChange> Changes { get; init; } = [];

    [Key(1)]
    public ImmutableArray<LogTransaction> More { get; init; } = [];

    /// <summary>The leadership for which the transactions are intended; they are never appended in a later one.</summary>
    [Key(2)]
    public long Term { get; init; }

    /// <summary>The owner of each transaction.</summary>
    [Key(3)]
    public ImmutableArray<TransactionOwner> Owners { get; init; } = [];

    internal static ForwardRequest Of(IReadOnlyList<Queued> batch, long term) =>
        new()
        {
            Changes = batch[0].Transaction.Changes,
            More = [.. batch.Skip(1).Select(queued => queued.Transaction)],
            Term = term,
            Owners = [.. batch.Select(queued => queued.Owner)],
        };

    internal ImmutableArray<LogTransaction> Transactions() => [new LogTransaction { Changes = Changes }, .. More];
}

/// <summary>The leader's reply to a <see cref="ForwardRequest"/>.</summary>
[MessagePackObject]
public sealed record ForwardAnswer
{
    /// <summary>Whether the node is the leader. If not, nothing was appended.</summary>
    [Key(0)]
    public bool Leads { get; init; }

    [Key(1)]
    public CommitStatus Status { get; init; }

    [Key(2)]
    public long Index { get; init; }

    [Key(3)]
    public string? ObjectId { get; init; }

    /// <summary>One reply per transaction of <see cref="ForwardRequest.More"/>.</summary>
    [Key(4)]
    public ImmutableArray<ForwardAnswer> More { get; init; } = [];

    /// <summary>The term in which the replying manager leads, or 0.</summary>
    [Key(5)]
    public long Term { get; init; }

    /// <summary><c>null</c> if the transaction was not appended.</summary>
    [IgnoreMember]
    public CommitResult? Result => Leads ? new CommitResult(Status, Index, ObjectId) : null;

    internal static ForwardAnswer Of(CommitResult? result) =>
        result is { } known
            ? new()
            {
                Leads = true,
                Status = known.Status,
                Index = known.Index,
                ObjectId = known.ObjectId,
            }
            : new();
}
