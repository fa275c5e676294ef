using System.Collections.Concurrent;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Running;

/// <summary>
/// Measures how late this process wakes up, and how long the containers and the run's commands wait for a CPU. Their waits count only
/// while a small computation of this process is slow, too. Linux shares the CPUs between cgroups, so an application that overloads itself
/// leaves this process its share.
/// </summary>
internal sealed class MachineWatch(HistoryRecorder history, Func<IEnumerable<TaskContainer>> containers, TimeProvider time)
{
    /// <summary>A program is starved if its threads together wait for this share of the time.</summary>
    private const double Starved = 0.5;

    /// <summary>The machine is busy if a computation takes this many times its CPU time. One rival cgroup can at most double it.</summary>
    private const double Slowdown = 2.5;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan WorkInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Between two readings of the clock that are further apart, the thread had no CPU.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(0.2);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Sample = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<(TimeSpan From, TimeSpan To)> _ofRun = new();
    private readonly ConcurrentQueue<(TimeSpan From, TimeSpan To)> _ofPrograms = new();
    private readonly ConcurrentQueue<bool> _busy = new();

    /// <summary>The longest delay of this process so far.</summary>
    public TimeSpan Late { get; private set; }

    public Stalls Stalls => new([.. _ofRun, .. _ofPrograms]);

    /// <summary>Computes for a moment, and returns whether other programs took most of the CPU meanwhile.</summary>
    public static bool IsBusy(TimeProvider time)
    {
        var start = time.GetTimestamp();
        var (done, elapsed) = (TimeSpan.Zero, TimeSpan.Zero);
        while (done < Work)
        {
            var step = time.GetElapsedTime(start) - elapsed;
            (done, elapsed) = (step < Step ? done + step : done, elapsed + step);
        }

        return elapsed > Work * Slowdown;
    }

    /// <summary>Measures until cancelled.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        var known = Waits();
        return Task.WhenAll(
            EachAsync(Interval, MeasureRun, stop),
            EachAsync(Sample, MeasurePrograms, stop),
            EachAsync(WorkInterval, (_, _) => _busy.Enqueue(IsBusy(time)), stop)
        );

        void MeasurePrograms(TimeSpan from, TimeSpan to)
        {
            var waits = Waits();
            var added = waits.ToLookup(thread => thread.Key.Program, thread => thread.Value - known.GetValueOrDefault(thread.Key));
            var isBusy = _busy.Count(busy => busy) * 2 > _busy.Count;
            known = waits;
            _busy.Clear();
            if (isBusy && added.Any(threads => new TimeSpan(threads.Sum(wait => wait.Ticks)) > (to - from) * Starved))
            {
                // The kernel counts a wait when it ends, so it may have begun before this sample.
                var longest = added.Max(threads => threads.Max());
                _ofPrograms.Enqueue((longest > to - from ? to - longest : from, to));
            }
        }
    }

    private void MeasureRun(TimeSpan from, TimeSpan to)
    {
        var late = to - from - Interval;
        Late = late > Late ? late : Late;
        if (late > Limit)
        {
            _ofRun.Enqueue((from, to));
        }
    }

    private Dictionary<(string Program, string Thread), TimeSpan> Waits() =>
        containers()
            .Select(container => $"{container.Details.State.Pid}")
            .Union(CpuWaits.Commands())
            .SelectMany(CpuWaits.Of, (program, thread) => ((program, thread.Key), thread.Value))
            .ToDictionary();

    private async Task EachAsync(TimeSpan interval, Action<TimeSpan, TimeSpan> measure, CancellationToken stop)
    {
        var before = history.Now;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(interval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var now = history.Now;
            measure(before, now);
            before = now;
        }
    }
}
