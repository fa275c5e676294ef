namespace Swarm.Agent;

/// <summary>
/// Limits the tasks that ask a registry for the same image at once. Each image has its own queue, so that a slow one delays no other.
/// </summary>
internal sealed class PullTurns(int width)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (RankedSemaphore Turns, int Tasks)> _images = new(StringComparer.Ordinal);

    internal async Task RunAsync(string image, Func<Task> pull, CancellationToken cancellation)
    {
        var turns = Join(image);
        try
        {
            using var turn = await turns.EnterAsync(cancellation);
            await pull();
        }
        finally
        {
            Leave(image);
        }
    }

    private RankedSemaphore Join(string image)
    {
        lock (_lock)
        {
            var (turns, tasks) = _images.TryGetValue(image, out var queue) ? queue : (new RankedSemaphore(width), 0);
            _images[image] = (turns, tasks + 1);
            return turns;
        }
    }

    private void Leave(string image)
    {
        lock (_lock)
        {
            if (_images.Remove(image, out var queue) && queue.Tasks > 1)
            {
                _images[image] = (queue.Turns, queue.Tasks - 1);
            }
        }
    }
}
