using System.Diagnostics;

namespace Swarm.Benchmarks;

/// <summary>
/// Detects when a store in one of the directories writes a snapshot, and reports how long concurrent writes take.
/// </summary>
internal sealed class SnapshotWatch(params string[] folders)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);
    private readonly List<(long Start, long End)> _found = [];

    /// <summary>Records each snapshot from the appearance of its temporary file to its disappearance.</summary>
    public async Task WatchAsync(CancellationToken cancellation)
    {
        long? start = null;
        while (!cancellation.IsCancellationRequested)
        {
            var writing = folders.Any(folder => Directory.EnumerateFiles(folder, "*.tmp", SearchOption.AllDirectories).Any());
            if (writing && start is null)
            {
                start = Stopwatch.GetTimestamp();
            }
            else if (!writing && start is { } began)
            {
                _found.Add((began, Stopwatch.GetTimestamp()));
                start = null;
            }

            await Task.Delay(PollInterval, CancellationToken.None);
        }
    }

    public void Report(IReadOnlyCollection<(long Start, long End)> writes, string of, Results results)
    {
        Console.Error.WriteLine($"{writes.Count} writes, {_found.Count} snapshots");
        var during = writes.Where(IsDuringSnapshot).Select(Milliseconds).ToList();
        var between = writes.Where(write => !IsDuringSnapshot(write)).Select(Milliseconds).ToList();
        results.Add($"writes while a snapshot of {of} is taken", during.Count == 0 ? [0] : during, "ms");
        results.Add("writes while no snapshot is taken", between.Count == 0 ? [0] : between, "ms");
        results.Add("slowest of a thousand writes while a snapshot is taken", [SlowestOfThousand(during)], "ms");
        results.Add("slowest of a thousand writes while no snapshot is taken", [SlowestOfThousand(between)], "ms");
    }

    private bool IsDuringSnapshot((long Start, long End) write) =>
        _found.Exists(snapshot => write.End > snapshot.Start && write.Start < snapshot.End);

    private static double SlowestOfThousand(List<double> milliseconds) =>
        milliseconds.Count == 0 ? 0 : milliseconds.Order().ElementAt(milliseconds.Count * 999 / 1000);

    private static double Milliseconds((long Start, long End) write) => Stopwatch.GetElapsedTime(write.Start, write.End).TotalMilliseconds;
}
