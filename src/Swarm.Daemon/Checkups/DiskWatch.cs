using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon.Checkups;

/// <summary>Reports a disk that is full, broken, hanging or slow. Heartbeats do not touch the disk, so nothing else would.</summary>
/// <param name="measure">Returns the disk's space.</param>
/// <param name="write">Writes a block durably.</param>
internal sealed class DiskWatch(Func<Disk> measure, Action write, ConditionBoard board, TimeProvider time)
{
    /// <summary>A disk is full below both this size and this share.</summary>
    private const long FullBytes = 64L << 20;
    private const int FullPercent = 2;

    /// <summary>A disk is slow if this many writes in a row were, or if fewer took as long together as one that hangs.</summary>
    private const int SlowWrites = 5;

    /// <summary>A throttled disk is quick for the first sync after a pause, so a write makes two.</summary>
    private const int Syncs = 2;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3),
        SuspiciousInterval = TimeSpan.FromSeconds(1),
        SlowInterval = TimeSpan.FromSeconds(10),
        SlowTime = TimeSpan.FromMilliseconds(100),
        HangTime = TimeSpan.FromSeconds(5);

    internal static readonly Condition Full = Failure("is full", "make room on it; swarm doctor names what is large");

    private int _slowWrites;
    private TimeSpan _slowTotal;

    internal static void WriteIn(string folder)
    {
        var path = Path.Combine(folder, "probe.tmp");
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        File.Delete(path);
        for (var sync = 0; sync < Syncs; sync++)
        {
            RandomAccess.Write(file, [(byte)sync], 0);
            DurableFile.Sync(file);
        }
    }

    internal async Task RunAsync(CancellationToken cancellation)
    {
        var pause = Interval;
        while (true)
        {
            await Task.Delay(pause, time, cancellation);
            var checking = Task.Run(Check, cancellation);
            await ((Task)checking).WaitAsync(HangTime, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!checking.IsCompleted)
            {
                cancellation.ThrowIfCancellationRequested();
                board.Raise(
                    Failure($"hangs: a write has not ended after {HangTime.TotalSeconds} s", "repair or thaw it; dmesg may say why")
                );
            }

            var condition = await checking.WaitAsync(cancellation);
            board.Replace(Condition.StorageTopic, condition is null ? [] : [condition]);
            pause = _slowWrites switch
            {
                0 => time.UntilNextPoll(Interval),
                < SlowWrites => SuspiciousInterval,
                _ => SlowInterval, // leaves a slow disk's time to others
            };
        }
    }

    /// <summary>The texts have no figures, because each change of a condition is a write of the managers.</summary>
    private Condition? Check()
    {
        try
        {
            var disk = measure();
            if (disk.FreeBytes < Math.Min(FullBytes, disk.Bytes / 100 * FullPercent) || disk is { Inodes: > 0, FreeInodes: 0 })
            {
                return Full;
            }

            var started = time.GetTimestamp();
            write();
            var taken = time.GetElapsedTime(started);
            (_slowWrites, _slowTotal) = taken >= SlowTime ? (_slowWrites + 1, _slowTotal + taken) : (0, TimeSpan.Zero);
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e))
        {
            return Full;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Failure($"refuses writes: {e.Message}", "repair it; dmesg may say why");
        }

        var slow = Failure(
            $"is slow: two small writes take more than {SlowTime.TotalMilliseconds} ms",
            "reduce its load, or use a faster disk"
        );
        return _slowWrites >= SlowWrites || _slowTotal >= HangTime ? slow with { IsWarning = true } : null;
    }

    private static Condition Failure(string state, string remedy) =>
        Condition.Failure(Condition.StorageTopic, "disk", $"the disk of the data root {state}", remedy);
}
