using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Stats;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Pauses and resumes containers with the cgroup freezer.</summary>
public sealed partial class ContainerFreezer
{
    /// <summary>Version 1 of cgroups has no notification for the end of a freeze.</summary>
    private static readonly TimeSpan ConfirmationPoll = TimeSpan.FromMilliseconds(5);

    /// <summary>The other threads of a container are frozen while one stays in the kernel, perhaps on a mount that hangs.</summary>
    private static readonly TimeSpan MaxConfirmation = TimeSpan.FromSeconds(30);

    private readonly OciRuntime _runtime;
    private readonly CgroupLayout _cgroups;
    private readonly SpecWriter _specs;
    private readonly ContainerStates _states;
    private readonly ContainerHealth _health;
    private readonly DataWriters _users;
    private readonly ContainerEvents _events;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly TaskCompletionSource _shutdown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal ContainerFreezer(
        OciRuntime runtime,
        CgroupLayout cgroups,
        SpecWriter specs,
        ContainerStates states,
        ContainerHealth health,
        DataWriters users,
        ContainerEvents events,
        TimeProvider time,
        ILogger logger
    ) =>
        (_runtime, _cgroups, _specs, _states, _health, _users, _events, _time, _logger, Volumes) = (
            runtime,
            cgroups,
            specs,
            states,
            health,
            users,
            events,
            time,
            logger,
            new FrozenVolumes(time)
        );

    /// <summary>Completes when the machine shuts down. Containers cannot stop in order until their freezes are disposed.</summary>
    public Task ShuttingDown => _shutdown.Task;

    internal FrozenVolumes Volumes { get; }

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
            if (!container.IsFrozen)
            {
                await _runtime.PauseAsync(container.Record, container.State.Pid);
            }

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
        try
        {
            if (wanted && await FreezeAsync(container, cancellation) is { } freeze)
            {
                return new Thaw(() => ReleaseAsync(container, freeze));
            }
        }
        catch (EngineException error) when (error.Status != 404)
        {
            NotFrozen(container.Id, error.Message);
        }

        return new Thaw(() => Task.CompletedTask);
    }

    /// <summary>Freezes the running containers of a volume or a path, and delays other starts, until the result is disposed.</summary>
    /// <exception cref="EngineException">500: a container cannot be frozen.</exception>
    public async Task<IAsyncDisposable> FreezeVolumeAsync(string volume, CancellationToken cancellation)
    {
        List<(Container Container, Freeze Freeze)> held = [];
        Volumes.Hold(volume, _users.Test(volume));
        try
        {
            foreach (var container in _users.Of(volume))
            {
                await AddAsync(container);
            }

            return new Thaw(ReleaseAllAsync);
        }
        catch
        {
            await ReleaseAllAsync();
            throw;
        }

        async Task AddAsync(Container container)
        {
            try
            {
                if (await FreezeAsync(container, cancellation) is { } freeze)
                {
                    held.Add((container, freeze));
                }
            }
            catch (EngineException e) when (e.Status is 404 or 409)
            {
                // The container has just ended, so it writes nothing.
                NotFrozen(container.Id, e.Message);
            }
        }

        Task ReleaseAllAsync()
        {
            Volumes.Release(volume);
            return Task.WhenAll(held.Select(one => ReleaseAsync(one.Container, one.Freeze)));
        }
    }

    internal void BeginShutdown() => _shutdown.TrySetResult();

    /// <summary>Resumes a paused container that was sent a signal, from within its mailbox. Only a fatal one also ends a freeze.</summary>
    internal async Task ResumeForSignalAsync(Container container, bool isFatal)
    {
        try
        {
            if (isFatal && container.IsFrozen)
            {
                await EndFreezeAsync(container);
            }

            if (container.State.Status == ContainerStatus.Paused)
            {
                await ResumeAsync(container);
            }
        }
        catch (EngineException e) when (e.Status == 409)
        {
            // With cgroups of version 2, a fatal signal also ends a frozen process. The container's monitor records the exit.
        }
    }

    private async Task ResumeAsync(Container container)
    {
        if (!container.IsFrozen)
        {
            await _runtime.ResumeAsync(container.Record, container.State.Pid);
        }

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

    /// <summary>The runtime only asks for a freeze. The wait is outside the mailbox, so that the container can still be killed.</summary>
    private async Task<Freeze?> FreezeAsync(Container container, CancellationToken cancellation)
    {
        if (await container.Mailbox.RunAsync(() => HoldAsync(container, cancellation)) is not { } freeze)
        {
            return null;
        }

        var (file, line) = _cgroups.FreezeConfirmation(_specs.CgroupPath(container.Record));
        var start = _time.GetTimestamp();
        try
        {
            while (freeze.IsActive && KernelCounters.Text(file)?.Split('\n').Contains(line) == false)
            {
                if (_time.GetElapsedTime(start) > MaxConfirmation)
                {
                    var name = container.Record.Name;
                    throw new EngineException(
                        500,
                        $"cannot freeze {name}: it stayed in a system call for {MaxConfirmation.TotalSeconds} s"
                    );
                }

                await Task.Delay(ConfirmationPoll, _time, cancellation);
            }

            return freeze;
        }
        catch
        {
            await ReleaseAsync(container, freeze);
            throw;
        }
    }

    /// <summary>Begins or shares a freeze, from within the mailbox. Returns <c>null</c> if the container is not running.</summary>
    private async Task<Freeze?> HoldAsync(Container container, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (!container.State.IsRunning)
        {
            return null;
        }

        if (container.Freeze is not { IsActive: true } freeze)
        {
            // Set first, so that a probe that the runtime refuses meanwhile is not counted.
            container.Freeze = freeze = new Freeze(_time, container.FrozenTime);
            try
            {
                if (container.State.Status == ContainerStatus.Running)
                {
                    await _runtime.PauseAsync(container.Record, container.State.Pid);
                }
            }
            catch
            {
                freeze.End();
                throw;
            }
        }

        freeze.Holders++;
        return freeze;
    }

    /// <summary>Leaves a container frozen that a user has paused.</summary>
    private async Task EndFreezeAsync(Container container)
    {
        try
        {
            if (container.State.Status == ContainerStatus.Running)
            {
                await _runtime.ResumeAsync(container.Record, container.State.Pid);
            }
        }
        finally
        {
            container.Freeze!.End();
        }
    }

    private async Task ReleaseAsync(Container container, Freeze freeze)
    {
        try
        {
            await container.Mailbox.RunAsync(() =>
                --freeze.Holders == 0 && freeze.IsActive ? EndFreezeAsync(container) : Task.CompletedTask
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
