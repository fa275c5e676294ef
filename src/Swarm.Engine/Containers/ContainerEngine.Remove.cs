using System.Globalization;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

public sealed partial class ContainerEngine
{
    /// <summary>Removes a container.</summary>
    /// <param name="force">Kills the container first if it is running.</param>
    /// <param name="removeVolumes">Also removes its anonymous volumes.</param>
    /// <exception cref="EngineException">409: the container is running.</exception>
    public async Task RemoveAsync(Container container, bool force, bool removeVolumes, CancellationToken cancellation)
    {
        if (force)
        {
            await Lifecycle.EndAsync(container, cancellation);
        }

        await container.Mailbox.RunAsync(async () =>
        {
            if (container.Removing)
            {
                return;
            }

            if (container.State.IsRunning || (container.State.Status == ContainerStatus.Restarting && !force))
            {
                var status = container.State.Status.ToString().ToLowerInvariant();
                throw EngineException.Conflict(
                    container.State.Status == ContainerStatus.Paused
                        ? $"cannot remove container \"/{container.Record.Name}\": container is paused and must be unpaused first"
                        : $"cannot remove container \"/{container.Record.Name}\": container is {status}: stop the container "
                            + "before removing or force remove"
                );
            }

            container.RestartDelay?.Cancel();
            await _removal.RemoveAsync(container, removeVolumes);
        });
    }

    /// <summary>Its task waits for its turn, and would fail without it. The agent removes it with the task.</summary>
    private static bool IsPreparedTask(Container container) =>
        container.State is { Status: ContainerStatus.Created, Error: null or "" }
        && container.Record.Config.Labels?.ContainsKey("com.docker.swarm.task.id") == true;

    /// <summary>Removes the selected containers that are not running. Returns their ids and the bytes freed.</summary>
    public async Task<(IReadOnlyList<string> Removed, long Freed)> PruneAsync(
        Func<Container, bool> isSelected,
        CancellationToken cancellation
    )
    {
        List<string> removed = [];
        long freed = 0;
        foreach (
            var container in Containers
                .Where(c => c.State.Status is ContainerStatus.Created or ContainerStatus.Exited or ContainerStatus.Dead)
                .Where(container => !IsPreparedTask(container))
                .Where(isSelected)
        )
        {
            var own = Sizes(container).Own;
            try
            {
                await RemoveAsync(container, force: false, removeVolumes: false, cancellation);
            }
            catch (EngineException e) when (e.Status is 404 or 409)
            {
                continue; // removed or started meanwhile
            }

            freed += own;
            removed.Add(container.Id);
        }

        Events.Publish(
            "container",
            "prune",
            "",
            new Dictionary<string, string> { ["reclaimed"] = freed.ToString(CultureInfo.InvariantCulture) }
        );
        return (removed, freed);
    }
}
