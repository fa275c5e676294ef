namespace Swarm.Daemon.Membership;

/// <summary>Current host:port at which other nodes reach this one. It can change while the node runs.</summary>
internal sealed class OwnAddress(string address)
{
    private readonly Lock _lock = new();
    private volatile string _current = address;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal string Current => _current;

    internal void Change(string address)
    {
        lock (_lock)
        {
            _current = address;
            _changed.TrySetResult();
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Completes when the current address differs from <paramref name="address"/>.</summary>
    internal async Task WaitForChangeAsync(string address, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                changed = _changed.Task;
                if (_current != address)
                {
                    return;
                }
            }

            await changed.WaitAsync(cancellation);
        }
    }
}
