using Swarm.Model;

namespace Swarm.Store;

/// <summary>Stands for commits that a reader has missed, because it fell behind or a snapshot replaced the store.</summary>
/// <param name="Before">The last view that the reader got.</param>
/// <param name="View">The view from which it continues.</param>
public sealed record StoreGap(StoreView Before, StoreView View)
{
    /// <summary>
    /// Returns what differs in a table, in the order of the last writes and with deletions at the end. A record that came and went
    /// within the gap is missing. A snapshot makes every record count as updated.
    /// </summary>
    public IEnumerable<StoreChange> ChangesOf<T>(Func<StoreView, Table<T>> tableOf)
        where T : class, IStoreObject
    {
        var (before, after) = (tableOf(Before), tableOf(View));

        // Versions cannot tell, because the transactions of one entry share theirs, and a gap may begin between them.
        return from id in after.ChangedSince(before).Order(StringComparer.Ordinal)
            let old = before.Find(id)
            let now = after.Find(id)
            where !ReferenceEquals(old, now)
            orderby now?.Meta.Version ?? long.MaxValue
            select ChangeOf(old, now);
    }

    private static StoreChange ChangeOf(IStoreObject? old, IStoreObject? now) =>
        (old, now) switch
        {
            (null, _) => new(ChangeKind.Create, now!.Table, null, now),
            (_, null) => new(ChangeKind.Delete, old.Table, old, null),
            _ => new(ChangeKind.Update, now.Table, old, now),
        };
}
