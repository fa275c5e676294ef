using System.Globalization;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Starts, stops, signals and restarts containers on behalf of users.</summary>
public sealed partial class ContainerLifecycle
{
    private static readonly TimeSpan DefaultStopTimeout = TimeSpan.FromSeconds(10),
        KillTimeout = TimeSpan.FromSeconds(10),
        RemovalWait = TimeSpan.FromSeconds(10);

    /// <summary>Timers of .NET cannot run longer than 49 days. A longer grace period never expires.</summary>
    private static readonly TimeSpan LongestTimer = TimeSpan.FromDays(49);

    private readonly ContainerSupervisor _supervisor;
    private readonly ContainerFreezer _freezer;
    private readonly ContainerStates _states;
    private readonly ContainerEvents _events;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    internal ContainerLifecycle(
        ContainerSupervisor supervisor,
        ContainerFreezer freezer,
        ContainerStates states,
        ContainerEvents events,
        TimeProvider time,
        ILogger logger
    ) => (_supervisor, _freezer, _states, _events, _time, _logger) = (supervisor, freezer, states, events, time, logger);

    /// <summary>Starts a container, once none of its volumes is frozen. Returns `false` if it is already running.</summary>
    /// <exception cref="EngineException">400, 409, 500 with Docker's text. The state then has the exit code 126, 127 or
    /// 128.</exception>
    public Task<bool> StartAsync(Container container, CancellationToken cancellation) =>
        _freezer.Volumes.StartAsync(container, () => StartInMailboxAsync(container), cancellation);

    /// <summary>
    /// Sends the stop signal, and SIGKILL after a grace period. Returns `false` if the container is not running. For a container with
    /// `--rm`, it also waits for the removal.
    /// </summary>
    /// <param name="seconds">Grace period; `null` for the container's own. It never expires if negative or longer than
    /// any timer.</param>
    /// <param name="signal">Empty for the container's own stop signal.</param>
    public Task<bool> StopAsync(Container container, int? seconds, string signal, CancellationToken cancellation) =>
        StopAsync(container, seconds, signal, isByUser: true, cancellation);

    /// <summary>
    /// Stops containers in parallel because the machine shuts down, and refuses all further starts. Their restart policies
    /// apply again after the boot.
    /// </summary>
    public Task ShutDownAsync(IEnumerable<Container> containers, CancellationToken cancellation)
    {
        _supervisor.BeginShutdown();
        _freezer.BeginShutdown();
        return Task.WhenAll(
            containers.Select(async container =>
            {
                try
                {
                    await StopAsync(container, seconds: null, signal: "", isByUser: false, cancellation);
                }
                catch (EngineException e)
                {
                    NotStopped(container.Id, e.Message);
                }
            })
        );
    }

    private async Task<bool> StartInMailboxAsync(Container container)
    {
        container.RestartDelay?.Cancel();
        if (container.State.Status == ContainerStatus.Paused)
        {
            throw EngineException.Conflict("cannot start a paused container, try unpause instead");
        }

        if (container.State.IsRunning)
        {
            return false;
        }

        container.LastRestartDelay = TimeSpan.Zero;
        await _supervisor.StartAsync(container, restartCount: 0);
        return true;
    }

    private async Task<bool> StopAsync(Container container, int? seconds, string signal, bool isByUser, CancellationToken cancellation)
    {
        var number = Signals.Parse(signal, Signals.Parse(container.Record.Config.StopSignal, Signal.Terminate));
        var exit = await SignalToEndAsync(container, number, isByUser, cancellation);
        if (exit is null)
        {
            return false;
        }

        var grace = (seconds ?? container.Record.Config.StopTimeout) is { } given ? TimeSpan.FromSeconds(given) : DefaultStopTimeout;
        if (grace < TimeSpan.Zero || grace > LongestTimer)
        {
            await exit.WaitAsync(cancellation);
        }
        else
        {
            await EndWithinAsync(container, exit, grace, isByUser, cancellation);
        }

        _events.Publish(container, "stop");
        if (isByUser && container.Record.HostConfig.AutoRemove && !container.IsBeingRestarted)
        {
            // A client that still finds the container deletes it, and does not expect the 404 that follows. The stop has succeeded even
            // if the removal is slow or fails, which the supervisor logs.
            await Task.WhenAny(container.Removed, Task.Delay(RemovalWait, _time, cancellation));
        }

        return true;
    }

    /// <summary>
    /// Sends a signal. After SIGKILL it returns once the container has ended, so that a client can remove it at once.
    /// </summary>
    /// <param name="asked">The container as the client named it.</param>
    /// <exception cref="EngineException">409: the container is not running; 400: no such signal; 500: it survives
    /// SIGKILL.</exception>
    public async Task KillAsync(Container container, string signal, string asked, CancellationToken cancellation)
    {
        var number = Signals.Parse(signal, Signal.Kill);
        var stops = number == Signal.Kill || number == Signals.Parse(container.Record.Config.StopSignal, Signal.Terminate);
        var exit = await container.Mailbox.RunAsync(async () =>
        {
            if (container.State.Status == ContainerStatus.Restarting)
            {
                // No process can receive the signal. One that would stop the container cancels the restart.
                return Task.FromResult(stops ? EndRestarts(container) : container.State);
            }

            if (!container.State.IsRunning)
            {
                throw EngineException.Conflict($"cannot kill container: {asked}: container {container.Id} is not running");
            }

            if (stops)
            {
                _states.Save(container, container.State with { StoppedByUser = true });
            }

            var nextExit = container.NextExit;
            await SendSignalAsync(container, number, cancellation);
            return nextExit;
        });
        if (number == Signal.Kill)
        {
            await WaitForKillAsync(container, exit, cancellation);
        }
    }

    public async Task RestartAsync(Container container, int? seconds, string signal, CancellationToken cancellation)
    {
        container.IsBeingRestarted = true;
        try
        {
            await StopAsync(container, seconds, signal, cancellation);
        }
        finally
        {
            container.IsBeingRestarted = false;
        }

        await StartAsync(container, cancellation);
        _events.Publish(container, "restart");
    }

    /// <summary>Kills a container if it is running, and waits for its end.</summary>
    /// <exception cref="EngineException">500: it survives SIGKILL.</exception>
    internal async Task EndAsync(Container container, CancellationToken cancellation)
    {
        if (await SignalToEndAsync(container, Signal.Kill, isByUser: true, cancellation) is { } exit)
        {
            await EndWithinAsync(container, exit, KillTimeout, isByUser: true, cancellation);
        }
    }

    /// <summary>
    /// Sends a signal that is meant to stop the container. Returns its next exit, or `null` if it is not running.
    /// </summary>
    private Task<Task<ContainerState>?> SignalToEndAsync(Container container, int signal, bool isByUser, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            if (isByUser && container.State.Status == ContainerStatus.Restarting)
            {
                return Task.FromResult(EndRestarts(container));
            }

            if (!container.State.IsRunning)
            {
                return null;
            }

            var exit = container.NextExit;
            _states.Save(container, container.State with { StoppedByUser = isByUser || container.State.StoppedByUser });
            await SendSignalAsync(container, signal, cancellation);
            return exit;
        });

    /// <summary>Cancels the pending restart of a container, from within its mailbox.</summary>
    private ContainerState EndRestarts(Container container)
    {
        container.RestartDelay?.Cancel();
        _states.Save(container, container.State with { Status = ContainerStatus.Exited, StoppedByUser = true });
        return container.State;
    }

    private async Task EndWithinAsync(
        Container container,
        Task<ContainerState> exit,
        TimeSpan grace,
        bool isByUser,
        CancellationToken cancellation
    )
    {
        // A frozen container cannot act on its signal, so it gets back the time for which it was frozen.
        for (var left = grace; left > TimeSpan.Zero && !exit.IsCompleted; )
        {
            await container.Thawed.WaitAsync(cancellation);
            var frozen = container.FrozenTime;
            await ((Task)exit.WaitAsync(left, _time, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            left = container.FrozenTime - frozen;
        }

        if (exit.IsCompleted)
        {
            return;
        }

        GraceOver(container.Id, grace);
        await SignalToEndAsync(container, Signal.Kill, isByUser, cancellation);
        await WaitForKillAsync(container, exit, cancellation);
    }

    private async Task WaitForKillAsync(Container container, Task<ContainerState> exit, CancellationToken cancellation)
    {
        try
        {
            await exit.WaitAsync(KillTimeout, _time, cancellation);
        }
        catch (TimeoutException e)
        {
            throw new EngineException(
                500,
                $"cannot stop container: {container.Record.Name}: tried to kill container, but did not receive an exit event",
                e
            );
        }
    }

    /// <summary>
    /// Sends a signal through the shim, from within the mailbox. The shim is the parent of the process, so the pid
    /// cannot have been reused. A paused container is resumed, because a frozen process does not receive signals.
    /// </summary>
    private async Task SendSignalAsync(Container container, int signal, CancellationToken cancellation)
    {
        try
        {
            await container.Run!.Control.SendAsync(ShimFrameKind.Signal, new[] { (byte)signal }, cancellation);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The shim is ending, which its monitor handles.
            SignalAfterEnd(container.Id, signal);
        }

        _events.Publish(container, "kill", ("signal", signal.ToString(CultureInfo.InvariantCulture)));
        await _freezer.ResumeForSignalAsync(container, isFatal: signal == Signal.Kill);
    }
}
