using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Stats;

namespace Swarm.Engine.Containers;

/// <summary>Pauses and resumes containers with the cgroup freezer.</summary>
public sealed partial class ContainerFreezer
{
    private readonly OciRuntime _runtime;
    private readonly CgroupLayout _cgroups;
    private readonly SpecWriter _specs;
    private readonly ContainerStates _states;
    private readonly ContainerHealth _health;
    private readonly ContainerEvents _events;
    private readonly ILogger _logger;

    internal ContainerFreezer(
        OciRuntime runtime,
        CgroupLayout cgroups,
        SpecWriter specs,
        ContainerStates states,
        ContainerHealth health,
        ContainerEvents events,
        ILogger logger
    ) => (_runtime, _cgroups, _specs, _states, _health, _events, _logger) = (runtime, cgroups, specs, states, health, events, logger);

    /// <exception cref="EngineException">409: the container is not running, or is already paused.</exception>
    public Task PauseAsync(Container container, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            if (container.State.Status != ContainerStatus.Running)
            {
                throw EngineException.Conflict(
                    container.State.Status == ContainerStatus.Paused
                        ? $"container {container.Record.Name} is already paused"
                        : $"container {container.Id} is not running"
                );
            }

            _cgroups.Require("pause containers");
            cancellation.ThrowIfCancellationRequested();
            await _runtime.PauseAsync(container.Record, container.State.Pid);
            ContainerHealth.Stop(container);
            _states.Save(container, container.State with { Status = ContainerStatus.Paused });
            _events.Publish(container, "pause");
        });

    /// <exception cref="EngineException">409: the container is not paused.</exception>
    public Task UnpauseAsync(Container container, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            if (container.State.Status != ContainerStatus.Paused)
            {
                throw EngineException.Conflict($"Container {container.Id} is not paused");
            }

            cancellation.ThrowIfCancellationRequested();
            await ResumeAsync(container);
        });

    /// <summary>
    /// Freezes a running container until the result is disposed, without reporting it as paused. A container that
    /// cannot be frozen because it is just ending is left alone.
    /// </summary>
    /// <param name="wanted">`false` leaves the container running.</param>
    public async Task<IAsyncDisposable> FreezeAsync(Container container, bool wanted, CancellationToken cancellation)
    {
        var pid = wanted ? await container.Mailbox.RunAsync(() => TryFreezeAsync(container, cancellation)) : null;
        return new Thaw(() => pid is { } frozen ? ThawAsync(container, frozen) : Task.CompletedTask);
    }

    /// <summary>Resumes a paused container that was sent a signal, from within its mailbox.</summary>
    internal async Task ResumeForSignalAsync(Container container)
    {
        try
        {
            await ResumeAsync(container);
        }
        catch (EngineException e) when (e.Status == 409)
        {
            // With cgroups of version 2, a fatal signal also ends a frozen process. The container's monitor records the exit.
        }
    }

    private async Task ResumeAsync(Container container)
    {
        await _runtime.ResumeAsync(container.Record, container.State.Pid);
        _states.Save(container, container.State with { Status = ContainerStatus.Running });
        _health.Start(container, isNewRun: false);
        _events.Publish(container, "unpause");
    }

    /// <summary>
    /// Reconciles the freezer with the saved state after the previous daemon ended between changing the two. An
    /// unrecorded freeze is undone, because it may come from a commit. An unrecorded thaw is accepted.
    /// </summary>
    /// <returns>Whether the container is paused.</returns>
    internal async Task<bool> ReconcileAsync(Container container)
    {
        var isFrozen = KernelCounters.Number(_cgroups.FrozenFile(_specs.CgroupPath(container.Record))) == 1;
        if (!isFrozen || container.State.Status == ContainerStatus.Paused)
        {
            return isFrozen;
        }

        try
        {
            await _runtime.ResumeAsync(container.Record, container.State.Pid);
            return false;
        }
        catch (EngineException e)
        {
            NotThawed(e, container.Id);
            return true; // reported as paused, so that the user can try to unpause it
        }
    }

    /// <summary>Returns the PID of the frozen container, or <c>null</c> if it is not running.</summary>
    private async Task<int?> TryFreezeAsync(Container container, CancellationToken cancellation)
    {
        if (container.State.Status != ContainerStatus.Running)
        {
            return null;
        }

        try
        {
            cancellation.ThrowIfCancellationRequested();
            await _runtime.PauseAsync(container.Record, container.State.Pid);
            return container.State.Pid;
        }
        catch (EngineException error)
        {
            NotFrozen(container.Id, error.Message);
            return null;
        }
    }

    /// <summary>Leaves a container alone that was paused or restarted in the meantime.</summary>
    private async Task ThawAsync(Container container, int pid)
    {
        try
        {
            await container.Mailbox.RunAsync(() =>
                container.State.Status == ContainerStatus.Running && container.State.Pid == pid
                    ? _runtime.ResumeAsync(container.Record, pid)
                    : Task.CompletedTask
            );
        }
        catch (EngineException e) when (e.Status is 404 or 409)
        {
            // The container has ended or was removed, so nothing is frozen.
        }
    }

    private sealed class Thaw(Func<Task> thaw) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await thaw();
    }
}
