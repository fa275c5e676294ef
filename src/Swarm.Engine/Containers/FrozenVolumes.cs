using Swarm.Engine.Records;

namespace Swarm.Engine.Containers;

/// <summary>The volumes and paths with which no container may start now. Thread-safe.</summary>
internal sealed class FrozenVolumes(TimeProvider time)
{
    private readonly Dictionary<string, (Freeze Freeze, Func<ContainerRecord, bool> Concerns)> _freezes = [];

    public void Hold(string volume, Func<ContainerRecord, bool> concerns)
    {
        lock (_freezes)
        {
            _freezes.TryAdd(volume, (new Freeze(time), concerns));
            _freezes[volume].Freeze.Holders++;
        }
    }

    public void Release(string volume)
    {
        lock (_freezes)
        {
            if (--_freezes[volume].Freeze.Holders == 0)
            {
                _freezes[volume].Freeze.End();
                _freezes.Remove(volume);
            }
        }
    }

    /// <summary>
    /// Runs a start in the container's mailbox once none of its volumes is frozen. The check is inside the mailbox, so a later
    /// freeze finds the container running. The wait is outside, so the container can be removed meanwhile.
    /// </summary>
    public async Task<T> StartAsync<T>(Container container, Func<Task<T>> start, CancellationToken cancellation)
    {
        while (true)
        {
            var (obstacle, result) = await container.Mailbox.RunAsync<(Freeze?, T?)>(async () =>
            {
                if (!container.State.IsRunning && Find(container) is { } freeze)
                {
                    return (freeze, default);
                }

                return (null, await start());
            });
            if (obstacle is null)
            {
                return result!;
            }

            await obstacle.Ended.WaitAsync(cancellation);
        }
    }

    private Freeze? Find(Container container)
    {
        lock (_freezes)
        {
            return _freezes.Values.FirstOrDefault(held => held.Concerns(container.Record)).Freeze;
        }
    }
}
