using Google.Protobuf.WellKnownTypes;
using Swarm.Builder;
using Swarm.BuildKit.Protocol;

namespace Swarm.BuildKit.Services;

/// <summary>The build cache in the format of <c>docker buildx du</c> and <c>docker buildx prune</c>.</summary>
internal sealed class CacheRecords(BuildCache cache, TimeProvider time)
{
    public IEnumerable<UsageRecord> List() => cache.List().Select(Record);

    /// <summary>Prunes the cache and returns the deleted records.</summary>
    public IReadOnlyList<UsageRecord> Prune(PruneRequest request)
    {
        var keep = TimeSpan.FromTicks(request.KeepDuration / 100);
        var before = cache.List();
        var newest = time.GetUtcNow() - keep;
        var deleted = new CachePrune(request.ReservedSpace, request.MaxUsedSpace, request.MinFreeSpace)
            .Run(cache, entry =>
                (keep == TimeSpan.Zero || entry.Used < newest) && request.Filter.DefaultIfEmpty("").Any(filter => Matches(entry, filter))
            )
            .Gone.ToHashSet();
        return [.. before.Where(entry => deleted.Contains(entry.Id)).Select(Record)];
    }

    /// <param name="filter">Terms such as type==regular, type!=regular or id~=abc, separated by commas.</param>
    private static bool Matches(BuildCacheRecord entry, string filter) =>
        filter
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .All(term =>
            {
                var parts = term.Split(["==", "!=", "~="], 2, StringSplitOptions.None);
                return CachePrune.Matches(entry, parts[0], parts[^1].Trim('"', '=')) != term.Contains("!=", StringComparison.Ordinal);
            });

    private static UsageRecord Record(BuildCacheRecord entry)
    {
        var record = new UsageRecord
        {
            Id = entry.Id,
            Description = entry.Description,
            RecordType = entry.Type,
            Size = entry.Size,
            InUse = entry.InUse,
            Shared = entry.IsShared,
            Mutable = entry.Kind != BuildCacheKind.Step,
            CreatedAt = Timestamp.FromDateTimeOffset(entry.Created),
            LastUsedAt = Timestamp.FromDateTimeOffset(entry.Used),
            UsageCount = 1,
        };
        if (entry.Parent.Length > 0)
        {
            record.Parents.Add(entry.Parent);
        }

        return record;
    }
}
