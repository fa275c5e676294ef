using System.Collections;
using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>
/// Defines an index, for <see cref="Table{T}.In"/>. It belongs in a static field of the feature that needs it. Its readers bring it up to
/// date, so it costs a commit nothing, and its errors cannot stop a replica.
/// </summary>
/// <param name="keysOf">Returns the keys of a record, from that record alone. One without keys is not in the index.</param>
public sealed class TableIndex<T>(Func<T, IEnumerable<string?>> keysOf)
    where T : class, IStoreObject
{
    /// <summary>Defines an index of the records that meet a condition.</summary>
    public static TableIndex<T> Where(Func<T, bool> isMember) => new(record => isMember(record) ? ["member"] : []);

    public bool Includes(T record) => KeysOf(record).Length > 0;

    /// <param name="known">The state for any other version of the table, if there is one.</param>
    internal IndexState StateOf(Table<T> table, IndexState? known)
    {
        var changed = TableHistory.Between(known?.History, table.History);
        if (changed is null && known is not null)
        {
            RareEvent.IndexRebuilt.Count();
        }

        var before = changed is null ? IndexState.Empty : known!;
        var (keys, ids) = (before.Keys.ToBuilder(), new IdsByKey.Editor(before.Ids));
        foreach (var (id, record) in changed?.Select(id => (id, table.Find(id))) ?? table.Select(record => (record.Id, (T?)record)))
        {
            var (old, now) = (keys.GetValueOrDefault(id) ?? [], KeysOf(record));
            if (!old.AsSpan().SequenceEqual(now))
            {
                Array.ForEach(old, key => ids.Move(id, from: key, to: null));
                Array.ForEach(now, key => ids.Move(id, from: null, to: key));
            }

            // Equal keys are stored again, because a new instance tells readers that a member has changed.
            keys.Remove(id);
            if (now.Length > 0)
            {
                keys.Add(id, now);
            }
        }

        return new IndexState(table.History, keys.ToImmutable(), ids.Build());
    }

    private string[] KeysOf(T? record) => record is null ? [] : [.. keysOf(record).OfType<string>().Where(key => key.Length > 0)];
}

/// <summary>An index for one version of its table. It has only IDs, so one that is seldom read keeps no old records alive.</summary>
/// <param name="Keys">The keys of each member, by its ID.</param>
public sealed record IndexState(TableHistory? History, ImmutableSortedDictionary<string, string[]> Keys, IdsByKey Ids)
{
    internal static readonly IndexState Empty = new(
        null,
        ImmutableSortedDictionary.Create<string, string[]>(StringComparer.Ordinal),
        IdsByKey.Empty
    );
}

/// <summary>The records of a table that are in an index, ordered by ID.</summary>
public sealed class IndexedRecords<T>(Table<T> table, IndexState state) : IReadOnlyCollection<T>
    where T : class, IStoreObject
{
    public int Count => state.Keys.Count;

    public IEnumerable<string> Keys => state.Ids.Keys;

    /// <summary>If this is the same instance for two versions of the table, they have the same records in the index.</summary>
    public object Version => state.Keys;

    public IEnumerable<T> this[string key] => state.Ids[key].Select(id => table.Find(id)!);

    public IEnumerator<T> GetEnumerator() => state.Keys.Keys.Select(id => table.Find(id)!).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public int CountOf(string key) => state.Ids[key].Count;
}
