using MessagePack;
using Swarm.Model;

namespace Swarm.Store;

public enum ChangeKind : byte
{
    Create = 0,
    Update = 1,
    Delete = 2,
}

/// <summary>One change in the log: the record itself, or only its ID for a delete.</summary>
[MessagePackObject]
public sealed record StoredChange : VersionedRecord
{
    [Key(0)]
    public ChangeKind Kind { get; init; }

    [Key(1)]
    public TableKind Table { get; init; }

    [Key(2)]
    public string Id { get; init; } = "";

    /// <summary>
    /// The object version that the change is based on. The transaction fails if the object has changed since. Ignored
    /// for a create.
    /// </summary>
    [Key(3)]
    public long ReadVersion { get; init; }

    /// <summary>The encoded record without its version and times; empty for a delete.</summary>
    [Key(4)]
    public byte[] Body { get; init; } = [];

    /// <summary>False in changes written by the first version, where only the record contains the name.</summary>
    [Key(5)]
    public bool CarriesName { get; init; }

    /// <summary>
    /// The record's unique name. Every replica enforces its uniqueness, even in tables it does not know.
    /// </summary>
    [Key(6)]
    public string? Name { get; init; }
}

/// <summary>
/// A set of creates, updates and deletes that commits atomically. Every update and delete carries the version at which
/// its object was read (<see cref="Meta.Version"/>), and every replica checks it when it applies the entry.
/// </summary>
public sealed class StoreTransaction
{
    /// <summary>Maximum number of changes in one transaction.</summary>
    public const int MaxChanges = 512;

    /// <summary>Maximum size of one transaction in the log.</summary>
    public const int MaxBytes = 1536 << 10;

    private readonly List<StoredChange> _changes = [];

    public int Count => _changes.Count;

    /// <summary>
    /// The term in which a leader has decided on it, or <c>null</c> if it is valid in any. The next leader makes the same decision, and no
    /// version would keep both from creating the same task.
    /// </summary>
    public long? Term { get; init; }

    internal IReadOnlyList<StoredChange> Changes => _changes;

    public StoreTransaction Create(IStoreObject record) => Add(ChangeKind.Create, record, 0);

    public StoreTransaction Update(IStoreObject record) => Add(ChangeKind.Update, record, record.Meta.Version);

    public StoreTransaction Delete(IStoreObject record)
    {
        _changes.Add(
            new StoredChange
            {
                Kind = ChangeKind.Delete,
                Table = record.Table,
                Id = record.Id,
                ReadVersion = record.Meta.Version,
            }
        );
        return this;
    }

    private StoreTransaction Add(ChangeKind kind, IStoreObject record, long version)
    {
        _changes.Add(
            new StoredChange
            {
                Kind = kind,
                Table = record.Table,
                Id = record.Id,
                ReadVersion = version,
                Body = Records.Encode(record),
                CarriesName = true,
                Name = record.UniqueName,
            }
        );
        return this;
    }
}

public enum CommitStatus : byte
{
    Committed = 0,

    /// <summary>An object was changed or deleted since it was read. Nothing was written.</summary>
    Conflict = 1,

    /// <summary>Another object of the table has the same name. Nothing was written.</summary>
    NameTaken = 2,

    /// <summary>An object with the same ID exists. Nothing was written.</summary>
    Exists = 3,

    /// <summary>There is no leader. Nothing was written.</summary>
    NoLeader = 4,

    /// <summary>Leadership was lost while the entry was in flight: it may or may not commit.</summary>
    Unknown = 5,

    /// <summary>The transaction exceeds the size limit of a log entry. Nothing was written.</summary>
    TooLarge = 6,
}

/// <summary>The outcome of a transaction.</summary>
/// <param name="Index">Index of the log entry, which is also the new version of everything it wrote; 0 if not committed.</param>
/// <param name="ObjectId">The object that caused the failure, if any.</param>
[MessagePackObject]
public readonly record struct CommitResult(
    [property: Key(0)] CommitStatus Status,
    [property: Key(1)] long Index,
    [property: Key(2)] string? ObjectId
)
{
    [IgnoreMember]
    public bool IsCommitted => Status == CommitStatus.Committed;
}
