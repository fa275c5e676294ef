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
