using System.Globalization;
using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Keeps containers running: follows each run to its end, cleans up after it and restarts it as the restart policy
/// demands.
/// </summary>
internal sealed partial class ContainerSupervisor(
    ContainerRuns runs,
    RunMonitor monitor,
    RunResources resources,
    RestartDelays delays,
    FrozenVolumes frozenVolumes,
    ContainerStates states,
    ContainerRemoval removal,
    ContainerEvents events,
    TimeProvider time,
    ILogger logger
)
{
    private volatile bool _isShuttingDown;

    /// <summary>Starts nothing from now on. The next daemon applies the restart policies.</summary>
    public void BeginShutdown() => _isShuttingDown = true;

    /// <summary>Starts a container and supervises the run. Call from within its mailbox.</summary>
    /// <param name="restartCount">Restarts by the restart policy since the user started it.</param>
    /// <exception cref="EngineException">The start was refused.</exception>
    public async Task StartAsync(Container container, int restartCount)
    {
        if (_isShuttingDown)
        {
            throw new EngineException(503, $"cannot start container {container.Record.Name}: the machine is shutting down");
        }

        var run = await runs.StartAsync(container, restartCount);
        _ = monitor.FollowAsync(container, run, HandleExitAsync, HandleOomAsync);
        container.CompleteStart();
    }

    /// <summary>Supervises a run that an earlier daemon started.</summary>
    public void Adopt(Container container, ContainerRun run)
    {
        runs.Observe(container);
        _ = monitor.FollowAsync(container, run, HandleExitAsync, HandleOomAsync);
    }

    /// <summary>
    /// Restarts a container after a delay. The reason of a refused start may pass, such as a disk that is not mounted
    /// yet, so refused starts are retried with a delay that doubles up to a minute.
    /// </summary>
    public async Task RestartLaterAsync(Container container, TimeSpan delay)
    {
        for (TimeSpan? next = delay; next is { } wait; )
        {
            if (!await delays.WaitAsync(container, wait))
            {
                return;
            }

            try
            {
                next = await frozenVolumes.StartAsync(container, () => RestartAsync(container), CancellationToken.None);
            }
            catch (EngineException)
            {
                return; // the container was removed meanwhile
            }
        }
    }

    /// <summary>Tries one restart, from within the mailbox.</summary>
    /// <returns>The delay before the next attempt, or `null` if the container runs or must not be started.</returns>
    private async Task<TimeSpan?> RestartAsync(Container container)
    {
        if (_isShuttingDown || container.State is not { Status: ContainerStatus.Restarting, StoppedByUser: false })
        {
            return null;
        }

        var restarts = container.State.RestartCount + 1;
        try
        {
            await StartAsync(container, restarts);
            return null;
        }
        catch (EngineException e)
        {
            var refused = container.State with { RestartCount = restarts };
            var delay = RestartDecision.DelayAfterRefusal(container.Record.HostConfig.RestartPolicy, refused, container.LastRestartDelay);
            states.Save(container, delay is null ? refused : refused with { Status = ContainerStatus.Restarting });
            var nextDelay = delay?.ToString() ?? "none";
            RestartRefused(e, container.Id, nextDelay);
            return delay;
        }
    }

    private Task HandleOomAsync(Container container, int kills) =>
        container.Mailbox.RunAsync(() =>
        {
            if (container.State.IsRunning && kills > container.State.OomKills)
            {
                states.Save(container, container.State with { OomKilled = true, OomKills = kills });
                events.Publish(container, "oom");
            }

            return Task.CompletedTask;
        });

    private async Task HandleExitAsync(Container container, ExitRecord exit)
    {
        try
        {
            await container.Mailbox.RunAsync(() => EndAsync(container, exit));
        }
        catch (Exception e) when (e is EngineException or IOException)
        {
            ExitNotHandled(e, container.Id);
        }
    }

    /// <summary>Handles the end of a run, from within the mailbox.</summary>
    private async Task EndAsync(Container container, ExitRecord exit)
    {
        if (!container.State.IsRunning)
        {
            return;
        }

        ContainerHealth.Stop(container);
        container.Freeze?.End();
        var ended = container.State with
        {
            Health = container.Health,
            Status = ContainerStatus.Exited,
            Pid = 0,
            ExitCode = exit.ExitCode,
            OomKilled = exit.OomKilled || container.State.OomKilled,
            EndUnseen = exit.IsLost,
            LeaseAtEnd = exit.Lease,
            FinishedAt = exit.FinishedAt,
            RunTime = container.State.StartTimestamp is { } start ? time.GetElapsedTime(start) : null,
        };

        // Shims of older versions report kills only at the exit.
        if (exit.OomKilled && !container.State.OomKilled)
        {
            events.Publish(container, "oom");
        }

        // The new state is visible at once, so that a container that restarts never looks stopped. It is saved after
        // the clean-up.
        var delay = RestartDecision.DelayOf(container.Record.HostConfig.RestartPolicy, ended, container.LastRestartDelay);
        container.State = delay is null ? ended : ended with { Status = ContainerStatus.Restarting };
        events.Publish(
            container,
            "die",
            ("exitCode", exit.ExitCode.ToString(CultureInfo.InvariantCulture)),
            ("execDuration", ((long)((ended.FinishedAt - ended.StartedAt)?.TotalSeconds ?? 0)).ToString(CultureInfo.InvariantCulture))
        );
        events.PublishConnections(container, begins: false);
        container.Network = null;

        if (container.Record.HostConfig.AutoRemove && !container.IsBeingRestarted)
        {
            // The state is not saved: after a crash the shim's exit record leads to the same removal.
            container.CompleteExit();
            await removal.RemoveAsync(container, removeVolumes: true);
            return;
        }

        await resources.ReleaseAsync(container.Id, container.RootLeases > 0, CancellationToken.None);
        states.Save(container, container.State);
        container.CompleteExit();
        if (delay is not null)
        {
            _ = RestartLaterAsync(container, delay.Value);
        }
    }
}
