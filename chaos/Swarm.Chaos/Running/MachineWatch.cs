using System.Collections.Concurrent;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Running;

/// <summary>
/// Measures how late this process wakes up, and how long the containers and the run's commands wait for a CPU. Linux shares the CPUs
/// between cgroups and sessions, and wakes a timer quickly, so each can starve while the others do not.
/// </summary>
internal sealed class MachineWatch(HistoryRecorder history, Func<IEnumerable<TaskContainer>> containers, TimeProvider time)
{
    /// <summary>A program is starved if its threads together wait for this share of the time.</summary>
    private const double Starved = 0.5;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Sample = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<(TimeSpan From, TimeSpan To)> _ofRun = new();
    private readonly ConcurrentQueue<(TimeSpan From, TimeSpan To)> _ofPrograms = new();

    /// <summary>The longest delay of this process so far.</summary>
    public TimeSpan Late { get; private set; }

    /// <summary>Returns the stalls, without those that a fault was meant to cause.</summary>
    public Stalls Stalls(IEnumerable<FaultEvent> faults)
    {
        var squeezes = faults.Where(fault => fault is { Kind: "cpu", Skipped: false }).ToList();
        return new([
            .. _ofRun,
            .. _ofPrograms.Where(stall => !squeezes.Exists(fault => fault.Start <= stall.To && stall.From <= fault.End)),
        ]);
    }

    /// <summary>Measures until cancelled.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        var known = Waits();
        return Task.WhenAll(EachAsync(Interval, MeasureRun, stop), EachAsync(Sample, MeasurePrograms, stop));

        void MeasurePrograms(TimeSpan from, TimeSpan to)
        {
            var waits = Waits();
            var added = waits.ToLookup(thread => thread.Key.Program, thread => thread.Value - known.GetValueOrDefault(thread.Key));
            known = waits;
            if (added.Any(threads => new TimeSpan(threads.Sum(wait => wait.Ticks)) > (to - from) * Starved))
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
