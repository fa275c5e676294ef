namespace Swarm.Agent;

/// <summary>A semaphore that admits the waiter with the lowest rank first, and equal ones in the order of their arrival.</summary>
internal sealed class RankedSemaphore(int width)
{
    private readonly Lock _lock = new();
    private readonly PriorityQueue<TaskCompletionSource, (int Rank, long Arrival)> _waiting = new();
    private int _free = width;
    private long _arrivals;

    internal ValueTask<Slot> EnterAsync(CancellationToken cancellation) => EnterAsync(rank: 0, cancellation);

    internal async ValueTask<Slot> EnterAsync(int rank, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_free > 0)
            {
                _free--;
                return new Slot(this);
            }

            _waiting.Enqueue(turn, (rank, _arrivals++));
        }

        await using var leaving = cancellation.Register(() => turn.TrySetCanceled(cancellation));
        await turn.Task;
        return new Slot(this);
    }

    private void Release()
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out var next, out _))
            {
                // A cancelled waiter stays in the queue, and passes its turn on.
                if (next.TrySetResult())
                {
                    return;
                }
            }

            _free++;
        }
    }

    internal readonly struct Slot(RankedSemaphore owner) : IDisposable
    {
        public void Dispose() => owner.Release();
    }
}
