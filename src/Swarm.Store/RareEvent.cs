namespace Swarm.Store;

/// <summary>Counts, for the whole process, what happens only in an old or busy cluster. Tests prove with it that they got there.</summary>
public sealed class RareEvent(string name)
{
    internal static readonly RareEvent SnapshotTaken = new("snapshots-taken"),
        SnapshotInstalled = new("snapshots-installed"),
        WatchGap = new("watch-gaps"),
        IndexRebuilt = new("indexes-rebuilt");

    public static readonly IReadOnlyList<RareEvent> All = [SnapshotTaken, SnapshotInstalled, WatchGap, IndexRebuilt];

    private long _count;

    public string Name => name;

    internal void Count() => Interlocked.Increment(ref _count);

    /// <summary>Returns how often it has happened since the previous call.</summary>
    public long Take() => Interlocked.Exchange(ref _count, 0);
}
