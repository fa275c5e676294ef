using System.Collections;
using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>An immutable table indexed by ID and by unique name. Every change returns a new table.</summary>
public sealed class Table<T> : IReadOnlyCollection<T>
    where T : class, IStoreObject
{
    internal static readonly Table<T> Empty = new(
        ImmutableSortedDictionary.Create<SortedId, Row<T>>(SortedId.Order),
        ImmutableDictionary.Create<string, string>(StringComparer.Ordinal),
        history: null
    );

    private readonly ImmutableSortedDictionary<SortedId, Row<T>> _byId;
    private readonly ImmutableDictionary<string, string> _idByName;
    private ImmutableDictionary<TableIndex<T>, IndexedRecords<T>> _indexes = [];

    private Table(ImmutableSortedDictionary<SortedId, Row<T>> byId, ImmutableDictionary<string, string> idByName, TableHistory? history)
    {
        History = history;
        _byId = byId;
        _idByName = idByName;
    }

    public int Count => _byId.Count;

    /// <summary><c>null</c> if the table has never been written.</summary>
    internal TableHistory? History { get; }

    /// <summary>All rows, ordered by ID.</summary>
    internal IEnumerable<Row<T>> Rows => _byId.Values;

    public T? Find(string id) => _byId.TryGetValue(id, out var row) ? Read(row) : null;

    public T? FindByName(string name) => _idByName.TryGetValue(name, out var id) ? Read(_byId[id]) : null;

    /// <summary>Enumerates the records, ordered by ID.</summary>
    public IEnumerator<T> GetEnumerator()
    {
        foreach (var (_, row) in _byId)
        {
            yield return Read(row);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns the records in an index. The first call reads the whole table, and later ones what has changed since.</summary>
    public IndexedRecords<T> In(TableIndex<T> index) =>
        ImmutableInterlocked.GetOrAdd(ref _indexes, index, static (key, table) => table.CatchUp(key), this);

    /// <summary>Returns the IDs of all records that may differ in another version of the table.</summary>
    public IEnumerable<string> ChangedSince(Table<T> other) =>
        TableHistory.Between(other.History, History) ?? other._byId.Keys.Concat(_byId.Keys).Select(id => id.Text).Distinct();

    /// <summary>Returns the same rows as the first version of a table with a history and indexes of its own.</summary>
    internal Table<T> Detached() => History is null ? this : new(_byId, _idByName, new TableHistory(id: "", before: null));

    internal Table<T> Set(Row<T> row)
    {
        var id = row.Record.Id;
        var oldName = _byId.TryGetValue(id, out var old) ? old.Name : null;
        var names = _idByName;
        if (oldName != row.Name)
        {
            names = oldName is null ? names : names.Remove(oldName);
            names = row.Name is null ? names : names.SetItem(row.Name, id);
        }

        return new Table<T>(_byId.SetItem(id, row), names, new TableHistory(id, History));
    }

    internal Table<T> Remove(string id) =>
        new(
            _byId.Remove(id),
            _byId.TryGetValue(id, out var old) && old.Name is { } name ? _idByName.Remove(name) : _idByName,
            new TableHistory(id, History)
        );

    private T Read(Row<T> row)
    {
        History!.Family.Reads++;
        return row.Record;
    }

    private IndexedRecords<T> CatchUp(TableIndex<T> index)
    {
        var newest = History?.Family.Indexes.GetValueOrDefault(index);
        var state = index.StateOf(this, newest);
        if (History?.Writes >= (newest?.History?.Writes ?? 0))
        {
            History.Family.Indexes[index] = state;
        }

        return new IndexedRecords<T>(this, state);
    }

    /// <summary>Applies many changes at once without creating a table for each.</summary>
    internal sealed class Builder(Table<T> table)
    {
        private readonly ImmutableSortedDictionary<SortedId, Row<T>>.Builder _byId = table._byId.ToBuilder();
        private readonly ImmutableDictionary<string, string>.Builder _idByName = table._idByName.ToBuilder();
        private TableHistory? _history = table.History;

        internal T? Find(string id) => _byId.TryGetValue(id, out var row) ? row.Record : null;

        internal T? FindByName(string name) => _idByName.TryGetValue(name, out var id) ? _byId[id].Record : null;

        internal void Set(Row<T> row)
        {
            var id = row.Record.Id;
            if (_idByName.Count > 0 && _byId.TryGetValue(id, out var old) && old.Name is { } oldName && oldName != row.Name)
            {
                _idByName.Remove(oldName);
            }

            _byId[id] = row;
            _history = new TableHistory(id, _history);
            if (row.Name is { } name)
            {
                _idByName[name] = id;
            }
        }

        internal void Remove(string id)
        {
            if (_byId.TryGetValue(id, out var old) && old.Name is { } name)
            {
                _idByName.Remove(name);
            }

            _byId.Remove(id);
            _history = new TableHistory(id, _history);
        }

        internal Table<T> Build() => new(_byId.ToImmutable(), _idByName.ToImmutable(), _history);
    }
}
