using System.Net;

namespace Swarm.Security.Strangers;

/// <summary>
/// Limits costly work that strangers can ask for. The calls of one client wait in a queue of their own, so that they delay another
/// client by one turn at most. Thread-safe.
/// </summary>
/// <param name="perClient">Number of calls of one client that may run or wait for their turn.</param>
/// <param name="total">Number of calls that run at once.</param>
public sealed class Turns(int perClient, int total) : IDisposable
{
    private readonly SemaphoreSlim _running = new(total);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (SemaphoreSlim Queue, int Calls)> _clients = new(StringComparer.Ordinal);

    public async Task<T> RunAsync<T>(IPAddress? address, Func<Task<T>> work, CancellationToken cancellation)
    {
        var client = ClientAddress.Key(address);
        var queue = Count(client, 1);
        try
        {
            return await HoldAsync(queue, () => HoldAsync(_running, work, cancellation), cancellation);
        }
        finally
        {
            Count(client, -1);
        }
    }

    public void Dispose() => _running.Dispose();

    private static async Task<T> HoldAsync<T>(SemaphoreSlim turn, Func<Task<T>> work, CancellationToken cancellation)
    {
        await turn.WaitAsync(cancellation);
        try
        {
            return await work();
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Returns the queue of a client, which exists while the client has calls.</summary>
    private SemaphoreSlim Count(string client, int change)
    {
        lock (_gate)
        {
            _clients.Remove(client, out var known);
            var queue = known.Queue ?? new SemaphoreSlim(perClient);
            if (known.Calls + change > 0)
            {
                _clients.Add(client, (queue, known.Calls + change));
            }

            return queue;
        }
    }
}
