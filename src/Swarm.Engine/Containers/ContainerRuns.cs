using System.Net.Sockets;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Starts runs of containers, and with each run its health checks and log forwarding.</summary>
/// <param name="ended">Cancelled when the daemon ends.</param>
internal sealed class ContainerRuns(
    ContainerStarter starter,
    ContainerStates states,
    ContainerHealth health,
    ContainerLogs logs,
    ContainerNetworking networking,
    ContainerRemoval removal,
    ContainerEvents events,
    TimeProvider time,
    CancellationToken ended
)
{
    /// <summary>Starts a container once, from within its mailbox.</summary>
    /// <param name="restartCount">Restarts by the restart policy since the user started it.</param>
    /// <exception cref="EngineException">The start was refused. The state has the reason and the exit code 126, 127 or
    /// 128.</exception>
    public async Task<ContainerRun> StartAsync(Container container, int restartCount)
    {
        if (container.Removing)
        {
            throw EngineException.Conflict("container is marked for removal and cannot be started");
        }

        if (container.Run is { } last)
        {
            await last.Gone;
        }

        ContainerRun run;
        int pid;
        try
        {
            // Not cancelled with the client's request, which would leave a start half done.
            (run, pid) = await starter.StartAsync(container, ended);
        }
        catch (StartFailedException e)
        {
            await FailAsync(container, e.Failure.ExitCode, e.Message);
            throw new EngineException(e.Failure.Status, e.Message, e) { Obstacle = e.Failure.Obstacle };
        }
        catch (Exception e) when (e is EngineException or IOException or UnauthorizedAccessException or SocketException)
        {
            const int cannotStart = 128;
            await FailAsync(container, cannotStart, DiskFull.Text(e));
            if (e is EngineException)
            {
                throw;
            }

            throw new EngineException(500, $"cannot start container {container.Record.Name}: {DiskFull.Text(e)}", e);
        }

        container.Run = run;
        states.Save(
            container,
            new ContainerState
            {
                Status = ContainerStatus.Running,
                Pid = pid,
                StartedAt = time.GetUtcNow(),
                StartTimestamp = time.GetTimestamp(),
                FinishedAt = container.State.FinishedAt,
                RestartCount = restartCount,
                AppArmorProfile = run.AppArmorProfile,
            }
        );
        events.PublishConnections(container, begins: true);
        networking.RefreshLinksTo(container);
        events.Publish(container, "start");
        Observe(container);
        return run;
    }

    /// <summary>Starts the health checks and log forwarding of a run. A paused container is not probed.</summary>
    public void Observe(Container container)
    {
        if (container.State.Status == ContainerStatus.Running)
        {
            health.Start(container, isNewRun: true);
        }

        logs.StartForwarding(container);
    }

    private async Task FailAsync(Container container, int exitCode, string error)
    {
        states.Save(
            container,
            container.State with
            {
                Status = container.State.StartedAt is null ? ContainerStatus.Created : ContainerStatus.Exited,
                Pid = 0,
                ExitCode = exitCode,
                Error = error,
            }
        );
        container.CompleteExit();
        if (container.Record.HostConfig.AutoRemove)
        {
            await removal.RemoveAsync(container, removeVolumes: true);
        }
    }
}
