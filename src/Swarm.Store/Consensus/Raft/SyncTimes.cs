using Swarm.Model;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Measures how long this manager's disk takes to sync. The answers to votes and appends wait for it.</summary>
internal sealed class SyncTimes(TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        Short = TimeSpan.FromMilliseconds(2);

    /// <summary>A probe follows a pause of this many syncs, so that it leaves most of a slow disk's time to others.</summary>
    private const int PauseFactor = 10;

    private readonly RoundTrips _samples = new();
    private volatile Sample _last = new(time.GetTimestamp(), TimeSpan.Zero);

    /// <summary>What a sync may take. The median is too low, because a throttled disk is quick after each pause.</summary>
    internal TimeSpan Usual => _samples.High;

    /// <summary>Whether the last sync was so short that a thread of the pool may wait for the next one.</summary>
    internal bool IsFast => _last.Duration < Short;

    internal void Record(long started)
    {
        var duration = time.GetElapsedTime(started);
        _samples.Add(duration);
        _last = new Sample(time.GetTimestamp(), duration < RaftLimits.Farthest ? duration : RaftLimits.Farthest);
    }

    internal long Start() => time.GetTimestamp();

    /// <summary>Probes a disk that was slow. An idle cluster writes nothing, and would otherwise keep its long timeouts.</summary>
    internal async Task ProbeAsync(IRaftDisk disk, string path, CancellationToken cancellation)
    {
        while (true)
        {
            await time.NextPollAsync(Interval, cancellation);
            var last = _last;
            if (
                (Usual > RaftLimits.Near || last.Duration > RaftLimits.Near)
                && time.GetElapsedTime(last.Ended) > PauseFactor * last.Duration
            )
            {
                Probe(disk, path);
            }
        }
    }

    /// <summary>Measures the second of two syncs, as a vote makes them.</summary>
    private void Probe(IRaftDisk disk, string path)
    {
        try
        {
            disk.Delete(path);
            using var file = disk.Create(path);
            file.Write([0], 0);
            file.Sync();
            file.Write([1], 0);
            var started = Start();
            file.Sync();
            Record(started);
            disk.Delete(path);
        }
        catch (IOException)
        {
            // The earlier measurements stay. DiskHealth reports a disk that refuses the log's own writes.
        }
    }

    private sealed record Sample(long Ended, TimeSpan Duration);
}
