using System.Collections.Immutable;

namespace Swarm.Store;

/// <summary>IDs grouped by a key, such as those of tasks by their service. Immutable, like the tables.</summary>
public sealed class IdsByKey
{
    internal static readonly IdsByKey Empty = new(ImmutableDictionary.Create<string, ImmutableSortedSet<string>>(StringComparer.Ordinal));

    private static readonly ImmutableSortedSet<string> NoIds = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
    private readonly ImmutableDictionary<string, ImmutableSortedSet<string>> _ids;

    private IdsByKey(ImmutableDictionary<string, ImmutableSortedSet<string>> ids) => _ids = ids;

    internal IEnumerable<string> Keys => _ids.Keys.Order(StringComparer.Ordinal);

    internal ImmutableSortedSet<string> this[string key] => _ids.GetValueOrDefault(key, NoIds);

    /// <summary>Creates an index of all given tasks.</summary>
    internal static IdsByKey Of(IEnumerable<(string Id, string Key)> tasks) =>
        new(
            tasks
                .Where(task => task.Key.Length > 0)
                .GroupBy(task => task.Key, task => task.Id, StringComparer.Ordinal)
                .ToImmutableDictionary(
                    ids => ids.Key,
                    ids => ImmutableSortedSet.CreateRange(StringComparer.Ordinal, ids),
                    StringComparer.Ordinal
                )
        );

    /// <summary>Applies many changes at once, copying the IDs of each key only once.</summary>
    internal sealed class Editor(IdsByKey index)
    {
        private readonly Dictionary<string, ImmutableSortedSet<string>.Builder> _changed = new(StringComparer.Ordinal);

        internal void Move(string id, string? from, string? to)
        {
            if (from == to)
            {
                return;
            }

            if (!string.IsNullOrEmpty(from))
            {
                Of(from).Remove(id);
            }

            if (!string.IsNullOrEmpty(to))
            {
                Of(to).Add(id);
            }
        }

        internal IdsByKey Build()
        {
            if (_changed.Count == 0)
            {
                return index;
            }

            var ids = index._ids.ToBuilder();
            foreach (var (key, of) in _changed)
            {
                if (of.Count == 0)
                {
                    ids.Remove(key);
                }
                else
                {
                    ids[key] = of.ToImmutable();
                }
            }

            return new IdsByKey(ids.ToImmutable());
        }

        private ImmutableSortedSet<string>.Builder Of(string key)
        {
            if (!_changed.TryGetValue(key, out var of))
            {
                _changed[key] = of = index[key].ToBuilder();
            }

            return of;
        }
    }
}
