using System.Threading.Channels;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Runs the operations on a container one at a time, in order. An operation must not wait for the container to end,
/// because the end is handled by a later operation. Those that are still queued when the container is removed fail with
/// 404.
/// </summary>
internal sealed class Mailbox
{
    private const int MaximumQueue = 1024;
    private readonly Channel<Func<Task>> _queue = Channel.CreateBounded<Func<Task>>(
        new BoundedChannelOptions(MaximumQueue) { SingleReader = true }
    );

    private readonly string _id;
    private volatile bool _closed;

    /// <param name="id">Id of the container.</param>
    public Mailbox(string id)
    {
        _id = id;
        _ = LoopAsync();
    }

    /// <exception cref="EngineException">404: the container was removed.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> action)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _queue.Writer.WriteAsync(async () =>
            {
                try
                {
                    done.SetResult(_closed ? throw Gone() : await action());
                }
                catch (Exception e)
                {
                    done.SetException(e);
                }
            });
        }
        catch (ChannelClosedException)
        {
            throw Gone();
        }

        return await done.Task;
    }

    public Task RunAsync(Func<Task> action) =>
        RunAsync(async () =>
        {
            await action();
            return true;
        });

    /// <summary>Rejects all queued and later operations, because the container was removed.</summary>
    public void Close()
    {
        _closed = true;
        _queue.Writer.TryComplete();
    }

    private EngineException Gone() => EngineException.NotFound($"No such container: {_id}");

    private async Task LoopAsync()
    {
        await foreach (var action in _queue.Reader.ReadAllAsync())
        {
            await action();
        }
    }
}
