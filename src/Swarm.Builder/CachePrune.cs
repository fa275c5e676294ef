namespace Swarm.Engine.Build;

/// <summary>What a prune of the build cache may delete. Sizes are bytes, and 0 sets no limit.</summary>
/// <param name="Reserved">A cache of this size stays whole.</param>
/// <param name="MaxUsed">The size down to which the cache shrinks.</param>
/// <param name="MinFree">The free space of the disk up to which it shrinks.</param>
internal sealed record CachePrune(long Reserved, long MaxUsed, long MinFree)
{
    /// <summary>Returns whether a record matches a filter of BuildKit. Records have no labels, and none is shared.</summary>
    /// <exception cref="EngineException">400: the field is unknown.</exception>
    internal static bool Matches(BuildCacheRecord record, string field, string value) =>
        field switch
        {
            "id" => record.Id.Contains(value, StringComparison.Ordinal),
            "parent" or "parents" => record.Parent.Contains(value, StringComparison.Ordinal),
            "description" => record.Description.Contains(value, StringComparison.Ordinal),
            "type" => record.Type == value,
            "private" or "label!" => true,
            "inuse" or "shared" or "label" => false,
            _ => throw EngineException.BadRequest($"invalid filter '{field}'"),
        };

    /// <summary>Deletes the least recently used records first. Returns their ids and the number of bytes freed.</summary>
    internal (IReadOnlyList<string> Gone, long Bytes) Run(BuildCache cache, Func<BuildCacheRecord, bool> matches)
    {
        if (this == new CachePrune(0, 0, 0))
        {
            return cache.Prune(matches);
        }

        var (gone, freed, tried) = (new List<string>(), 0L, new HashSet<string>());
        while (Choose(cache, record => matches(record) && !tried.Contains(record.Id)) is { Count: > 0 } chosen)
        {
            tried.UnionWith(chosen);
            var (ids, bytes) = cache.Prune(record => chosen.Contains(record.Id));
            gone.AddRange(ids);
            freed += bytes;
        }

        return (gone, freed);
    }

    /// <summary>Returns enough records to meet the limits. A step is free only after those that follow it are gone.</summary>
    private HashSet<string> Choose(BuildCache cache, Func<BuildCacheRecord, bool> matches)
    {
        var records = cache.List();
        var size = records.Sum(record => record.Size);
        var wanted = Math.Max(MaxUsed > 0 ? size - MaxUsed : 0, MinFree - cache.FreeSpace);
        var excess = Math.Min(size - Reserved, (MaxUsed, MinFree) == (0, 0) ? size : wanted);
        HashSet<string> chosen = [];
        foreach (var record in records.Where(one => !one.InUse && matches(one)).OrderBy(one => one.Used).TakeWhile(_ => excess > 0))
        {
            chosen.Add(record.Id);
            excess -= record.Size;
        }

        return chosen;
    }
}
