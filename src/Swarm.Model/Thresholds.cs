using System.Globalization;
using System.Runtime.CompilerServices;

namespace Swarm.Model;

/// <summary>
/// The sizes that only long use reaches. Each has a range of tiny values too, with which a test's cluster is old within seconds. They are
/// constants of the process, because a variable of its environment chooses between the two sets.
/// </summary>
/// <param name="seed">Chooses the tiny values. <c>null</c> for the real ones.</param>
public sealed class Thresholds(long? seed)
{
    public const string Variable = "SWARM_TINY_THRESHOLDS";

    public static Thresholds Current { get; } =
        new(long.TryParse(Environment.GetEnvironmentVariable(Variable), CultureInfo.InvariantCulture, out var chosen) ? chosen : null);

    public long? Seed { get; } = seed;

    /// <summary>Entries between two snapshots, unless the cluster sets another number.</summary>
    public int SnapshotEntries { get; } = Choose(seed, (int)ClusterSpec.DefaultSnapshotInterval, tiny: 8..50);

    /// <summary>Bytes of entries that cause a snapshot, whatever their number.</summary>
    public int SnapshotBytes { get; } = Choose(seed, 64 << 20, tiny: 64_000..256_000);

    /// <summary>Entries that stay behind a snapshot, unless the cluster sets another number.</summary>
    public int KeptEntries { get; } = Choose(seed, (int)ClusterSpec.DefaultEntriesForSlowFollowers, tiny: 0..8);

    /// <summary>Most bytes of entries that stay behind a snapshot, whatever their number.</summary>
    public int KeptBytes { get; } = Choose(seed, 32 << 20, tiny: 256_000..1_000_000);

    /// <summary>A new segment of the log begins at this many entries or bytes. Old entries are removed in whole segments.</summary>
    public int SegmentEntries { get; } = Choose(seed, 4096, tiny: 4..16);
    public int SegmentBytes { get; } = Choose(seed, 8 << 20, tiny: 16_000..64_000);

    /// <summary>The newest entries of the log, which also stay in memory.</summary>
    public int WindowEntries { get; } = Choose(seed, 4096, tiny: 2..16);
    public int WindowBytes { get; } = Choose(seed, 16 << 20, tiny: 16_000..64_000);

    /// <summary>Commits that wait for the reader of a watch.</summary>
    public int WatchQueue { get; } = Choose(seed, 8192, tiny: 4..16);

    /// <summary>Writes that a table remembers for its indexes. It remembers at most twice as many.</summary>
    public int TableWrites { get; } = Choose(seed, 4096, tiny: 2..8);

    /// <summary>Bytes below which the agent does not compact its journal.</summary>
    public int JournalBytes { get; } = Choose(seed, 1 << 20, tiny: 500..4000);
    public int AuditFileBytes { get; } = Choose(seed, 4 << 20, tiny: 8000..16_000);
    public int PastEvents { get; } = Choose(seed, 256, tiny: 64..96);
    public int EndedExecs { get; } = Choose(seed, 1024, tiny: 16..32);
    public int EndedBuilds { get; } = Choose(seed, 64, tiny: 4..8);

    /// <summary>Completed builds that are kept. The real number is also the most that buildx lists.</summary>
    public int BuildRecords { get; } = Choose(seed, 50, tiny: 2..4);
    public int Revisions { get; } = Choose(seed, 10, tiny: 4..5);
    public int Deployments { get; } = Choose(seed, 20, tiny: 6..8);
    public int ImageUpdates { get; } = Choose(seed, 10, tiny: 2..3);
    public int RejectedImages { get; } = Choose(seed, 20, tiny: 2..3);
    public int RemovedNodes { get; } = Choose(seed, 1000, tiny: 3..6);
    public int Survivors { get; } = Choose(seed, 100, tiny: 3..6);
    public int RemovedServices { get; } = Choose(seed, 200, tiny: 8..12);
    public int RemovedVolumeCopies { get; } = Choose(seed, 1000, tiny: 8..12);
    public int ReplacedVolumeCopies { get; } = Choose(seed, 16, tiny: 4..6);
    internal int ClockSteps { get; } = Choose(seed, 1000, tiny: 16..32);

    /// <summary>How far a new store's time is behind the time of day. A real one falls behind while all managers are off.</summary>
    public TimeSpan StoreLag { get; } = TimeSpan.FromHours(Choose(seed, 0, tiny: 200..400));

    // These caches are emptied when they are full.
    public int CachedTableChanges { get; } = Choose(seed, 256, tiny: 2..4);
    public int CachedBranches { get; } = Choose(seed, 64, tiny: 1..2);
    public int CachedCompressedLayers { get; } = Choose(seed, 10_000, tiny: 4..8);
    public int CachedAddresses { get; } = Choose(seed, 8192, tiny: 16..32);

    /// <summary>Mixes the seed with the name, so that a new threshold leaves the others as they were.</summary>
    /// <param name="tiny">Includes its end.</param>
    private static int Choose(long? seed, int real, Range tiny, [CallerMemberName] string name = "")
    {
        if (seed is not { } mixed)
        {
            return real;
        }

        foreach (var letter in name)
        {
            mixed = (mixed * 31) + letter;
        }

        return new Random(mixed.GetHashCode()).Next(tiny.Start.Value, tiny.End.Value + 1);
    }
}
