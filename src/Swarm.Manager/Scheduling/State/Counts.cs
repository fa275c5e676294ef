using System.Collections.Immutable;

namespace Swarm.Manager.Scheduling.State;

/// <summary>Immutable numbers by key, which are 0 by default. A node and its forks share them until one changes.</summary>
internal readonly struct Counts<TKey>(ImmutableDictionary<TKey, long> counts)
    where TKey : notnull
{
    internal long this[TKey key] => counts?.GetValueOrDefault(key) ?? 0;

    internal Counts<TKey> Plus(TKey key, long by)
    {
        var (all, count) = (counts ?? [], this[key] + by);
        return new(count == 0 ? all.Remove(key) : all.SetItem(key, count));
    }
}
