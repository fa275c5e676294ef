using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Daemon.Host;

/// <summary>
/// Runs loops for the lifetime of their owner. A loop that fails is reported and restarted, because a node without one of
/// its loops would look healthy and do nothing.
/// </summary>
internal sealed partial class BackgroundLoops(ConditionBoard conditions, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private readonly List<Task> _loops = [];

    internal void Run(string name, Func<CancellationToken, Task> loop)
    {
        lock (_lock)
        {
            _loops.Add(Task.Run(() => RunAsync(name, loop)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        Task[] loops;
        lock (_lock)
        {
            loops = [.. _loops];
        }

        await Task.WhenAll(loops);
        _stopping.Dispose();
    }

    private async Task RunAsync(string name, Func<CancellationToken, Task> loop)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await loop(_stopping.Token);
                return;
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailed(name, failure);
                conditions.RaiseIncident(Condition.OfLoop(name, failure));
                await Task.Delay(RestartDelay, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(100, LogLevel.Error, "Loop {Name} failed; restarting")]
    private partial void LogFailed(string name, Exception failure);
}
