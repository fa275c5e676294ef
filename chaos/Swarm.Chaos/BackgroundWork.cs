namespace Swarm.Chaos;

/// <summary>Work that runs until it is stopped or disposed. Both wait for its end, and pass on its exception.</summary>
internal sealed class BackgroundWork : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop;
    private readonly Task _running;

    public BackgroundWork(Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _running = work(_stop.Token);
    }

    public static BackgroundWork Repeat(
        Func<CancellationToken, Task> step,
        TimeSpan pause,
        TimeProvider time,
        CancellationToken cancellation
    ) => new(stop => RepeatAsync(step, pause, time, stop), cancellation);

    /// <summary>Repeats a step until it is stopped, which is no error.</summary>
    public static async Task RepeatAsync(Func<CancellationToken, Task> step, TimeSpan pause, TimeProvider time, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await step(stop);
                await Task.Delay(pause, time, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped as requested.
        }
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        using (_stop)
        {
            await StopAsync();
        }
    }
}
