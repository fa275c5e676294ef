using System.Collections.Concurrent;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>
/// Measures how late this process wakes up. On a machine without a free processor, the application is late as well, and
/// its outages are not the faults' doing.
/// </summary>
internal sealed class MachineWatch(HistoryRecorder history, TimeProvider time)
{
    private const string Property = "this machine kept up";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);
    private readonly ConcurrentQueue<(TimeSpan From, TimeSpan To)> _stalls = new();
    private TimeSpan _latest;

    public Stalls Stalls => new([.. _stalls]);

    /// <summary>The longest delay so far.</summary>
    public TimeSpan Late => _latest;

    /// <param name="isAllWell">Indicates that everything else held. Then it did so under worse conditions.</param>
    public Finding Judge(bool isAllWell) =>
        _latest <= Limit || isAllWell
            ? Finding.Held(Property, $"at most {_latest.TotalMilliseconds:0} ms late")
            : Finding.Unknown(
                Property,
                $"it was too busy for {_latest.TotalSeconds:0.0} s at once, so outages may not come from the faults: repeat the run "
                    + "when it is idle"
            );

    /// <summary>Measures until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            var before = history.Now;
            while (true)
            {
                await Task.Delay(Interval, time, stop);
                var now = history.Now;
                var late = now - before - Interval;
                _latest = late > _latest ? late : _latest;
                if (late > Limit)
                {
                    _stalls.Enqueue((before, now));
                }

                before = now;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped as requested.
        }
    }
}
