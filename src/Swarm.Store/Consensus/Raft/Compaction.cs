using Swarm.Model;

namespace Swarm.Store.Consensus.Raft;

/// <summary>When a manager takes a snapshot, and what it keeps besides.</summary>
/// <param name="Interval">Entries between two snapshots.</param>
/// <param name="KeptEntries">Entries that stay in the log behind a snapshot.</param>
internal readonly record struct Compaction(int Interval, int KeptEntries, int OldSnapshots)
{
    private const int ShortestSegment = 16;

    /// <summary>Entries are removed in whole segments, so a short interval needs short ones.</summary>
    internal int SegmentEntries => Math.Min(Math.Max(Interval, ShortestSegment), Thresholds.Current.SegmentEntries);

    /// <param name="spec"><c>null</c> while the replica has no cluster.</param>
    internal static Compaction Of(ClusterSpec? spec) =>
        new(
            Chosen(spec?.SnapshotInterval, ClusterSpec.DefaultSnapshotInterval) ?? Thresholds.Current.SnapshotEntries,
            Chosen(spec?.LogEntriesForSlowFollowers, ClusterSpec.DefaultEntriesForSlowFollowers) ?? Thresholds.Current.KeptEntries,
            int.CreateSaturating(spec?.KeepOldSnapshots ?? 0)
        );

    /// <summary>Clients send the default back with every update of the cluster, so that is no choice.</summary>
    private static int? Chosen(ulong? value, ulong usual) => value is > 0 && value != usual ? int.CreateSaturating(value.Value) : null;
}
