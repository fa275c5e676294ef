using Swarm.Engine.Records;

namespace Swarm.Engine.Containers;

/// <summary>The volumes with which no container may start now. Thread-safe.</summary>
internal sealed class FrozenVolumes(TimeProvider time)
{
    private readonly Dictionary<string, Freeze> _freezes = [];

    public void Hold(string volume)
    {
        lock (_freezes)
        {
            _freezes.TryAdd(volume, new Freeze(time));
            _freezes[volume].Holders++;
        }
    }

    public void Release(string volume)
    {
        lock (_freezes)
        {
            if (--_freezes[volume].Holders == 0)
            {
                _freezes[volume].End();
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
            return container
                .Record.Mounts.Where(mount => mount.Kind == MountKind.Volume)
                .Select(mount => _freezes.GetValueOrDefault(mount.Name))
                .FirstOrDefault(freeze => freeze is not null);
        }
    }
}
