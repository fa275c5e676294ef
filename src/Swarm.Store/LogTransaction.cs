using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>A <see cref="StoreTransaction"/> as the log contains it.</summary>
[MessagePackObject]
public sealed record LogTransaction : VersionedRecord
{
    [Key(0)]
    public ImmutableArray<StoredChange> Changes { get; init; } = [];

    internal bool IsTooLarge() => Changes.Length > StoreTransaction.MaxChanges || Size() > StoreTransaction.MaxBytes;

    /// <summary>Returns the size in the log, accurate to a few percent.</summary>
    internal long Size()
    {
        const int frame = 64;
        var size = 0L;
        foreach (var change in Changes)
        {
            size += change.Body.Length + change.Id.Length + (change.Name?.Length ?? 0) + frame;
        }

        return size;
    }
}
