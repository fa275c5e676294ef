using Swarm.Images;

namespace Swarm.Builder;

/// <summary>What a prune of the build cache may delete. Sizes are bytes, and 0 sets no limit.</summary>
/// <param name="Reserved">A cache of this size stays whole.</param>
/// <param name="MaxUsed">The size down to which the cache shrinks.</param>
/// <param name="MinFree">The free space of the disk up to which it shrinks.</param>
public sealed record CachePrune(long Reserved, long MaxUsed, long MinFree)
{
    public static readonly CachePrune Everything = new(0, 0, 0);

    /// <summary>Returns whether a record matches a filter of BuildKit. Records have no labels, and none that can go is shared.</summary>
    /// <exception cref="EngineException">400: the field is unknown.</exception>
    public static bool Matches(BuildCacheRecord record, string field, string value) =>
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
    public (IReadOnlyList<string> Gone, long Bytes) Run(BuildCache cache, Func<BuildCacheRecord, bool> matches)
    {
        if (this == Everything)
        {
            return cache.Prune(matches);
        }

        var records = cache.List();
        return cache.Remove(Choose(records, records.Where(matches), cache.FreeSpace));
    }

    /// <summary>Returns as many of the candidates as must go to meet the limits.</summary>
    /// <param name="all">The result of <see cref="BuildCache.List"/>, whose order the candidates keep.</param>
    /// <param name="free">The free bytes of the disk.</param>
    public List<BuildCacheRecord> Choose(IEnumerable<BuildCacheRecord> all, IEnumerable<BuildCacheRecord> candidates, long free)
    {
        var size = all.Where(record => !record.IsShared).Sum(record => record.Size);
        var wanted = Math.Max(MaxUsed > 0 ? size - MaxUsed : 0, MinFree - free);
        var excess = Math.Min(size - Reserved, (MaxUsed, MinFree) == (0, 0) ? size : wanted);
        List<BuildCacheRecord> chosen = [];
        foreach (var record in candidates.Where(one => !one.InUse).TakeWhile(_ => excess > 0))
        {
            chosen.Add(record);
            excess -= record.Size;
        }

        return chosen;
    }
}
