using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Logs;

/// <summary>
/// Merges the lines that log pumps deliver after the existing ones, and starts a pump for each new task.
/// </summary>
internal sealed class LogFollower(LogSelection selection, IObjectStore store, Func<SwarmTask, LogPump> start)
{
    /// <summary>Maximum number of batches, across all tasks, that wait for the reader.</summary>
    private const int MaxWaiting = 4;

    private readonly Channel<(LogPump Pump, LogBatch Batch)> _batches = Channel.CreateBounded<(LogPump, LogBatch)>(MaxWaiting);
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);
    private readonly List<Task> _forwards = [];

    /// <summary>Delivers logs until every source has ended, or until cancelled.</summary>
    internal async IAsyncEnumerable<(LogPump Pump, LogBatch Batch)> ReadAsync(
        IEnumerable<LogPump> present,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (var pump in present)
        {
            Forward(pump, cancellation);
        }

        var watching = WatchAsync(cancellation);
        await foreach (var one in _batches.Reader.ReadAllAsync(cancellation))
        {
            yield return one;
        }

        await watching;
    }

    private async Task WatchAsync(CancellationToken cancellation)
    {
        try
        {
            using var feed = new StoreFeed(store);
            StartNew(selection.All(feed.View), cancellation);
            await feed.FollowUntilAsync(
                () => selection.IsOver(feed.View),
                commit => StartNew(commit.Changes.Select(change => change.New).OfType<SwarmTask>().Where(selection.Has), cancellation),
                gap => StartNew(selection.All(gap.View), cancellation),
                cancellation
            );
            await Task.WhenAll(_forwards);
            _batches.Writer.TryComplete();
        }
        catch (Exception failure)
        {
            _batches.Writer.TryComplete(failure);
        }
    }

    private void StartNew(IEnumerable<SwarmTask> tasks, CancellationToken cancellation)
    {
        foreach (var task in tasks.Where(task => LogSelection.HasLog(task) && !_known.Contains(task.Id)))
        {
            Forward(start(task), cancellation);
        }
    }

    private void Forward(LogPump pump, CancellationToken cancellation)
    {
        _known.Add(pump.Task.Id);
        _forwards.Add(ForwardAsync(pump, cancellation));
    }

    private async Task ForwardAsync(LogPump pump, CancellationToken cancellation)
    {
        await Task.Yield();
        await foreach (var batch in pump.Later.ReadAllAsync(cancellation))
        {
            await _batches.Writer.WriteAsync((pump, batch), cancellation);
        }
    }
}
