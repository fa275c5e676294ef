using System.Globalization;
using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;

namespace Swarm.Engine.Containers;

/// <summary>Takes over the runs that earlier daemons started, or records how they ended.</summary>
internal sealed partial class RunAdoption(
    ContainerStore store,
    ContainerTeardown teardown,
    RunResources resources,
    ContainerFreezer freezer,
    ContainerSupervisor supervisor,
    ContainerStates states,
    ContainerEvents events,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// Adopts the run of a container. Returns `false` if the container is not running; its state then has the exit.
    /// </summary>
    public async Task<bool> AdoptAsync(Container container, CancellationToken cancellation)
    {
        var control = await ShimConnection.ConnectAsync(store.Bundle(container.Id), ShimInterest.Lifecycle, cancellation);
        if (control is not null && store.ReadExit(container.Id) is not null)
        {
            // The process has ended, but its shim is still cleaning up. Wait for it, so that the two do not delete the
            // same things.
            while (await control.ReadAsync(cancellation) is not null) { }

            control.Dispose();
            control = null;
        }

        var pid = control is null ? 0 : await ReadPidAsync(control, cancellation);
        if (pid == 0)
        {
            control?.Dispose();
            await CollectExitAsync(container, cancellation);
            return false;
        }

        var run = new ContainerRun(control!, ShimPid: 0);
        container.Run = run;
        store.SaveSpare(container.Id);
        var start = container.State.IsRunning ? container.State : new() { StartedAt = PidFileTime(container.Id) };
        states.Save(
            container,
            container.State with
            {
                Status = await freezer.ReconcileAsync(container) ? ContainerStatus.Paused : ContainerStatus.Running,
                Pid = pid,
                StartedAt = start.StartedAt,
                StartTimestamp = start.StartTimestamp ?? TimestampOf(start.StartedAt),
            }
        );
        container.Network = await resources.AdoptAsync(container.Record, pid, cancellation);
        Adopted(container.Id, pid);
        supervisor.Adopt(container, run);
        return true;
    }

    /// <summary>
    /// Returns the pid once the runtime has started the process, or 0 if the process failed to start or has ended.
    /// </summary>
    private static async Task<int> ReadPidAsync(ShimConnection control, CancellationToken cancellation)
    {
        while (await control.ReadAsync(cancellation) is { } frame)
        {
            switch (frame.Kind)
            {
                case ShimFrameKind.Started:
                    return int.Parse(frame.Payload.Span, NumberStyles.None, CultureInfo.InvariantCulture);
                case ShimFrameKind.Failed or ShimFrameKind.Exited:
                    return 0;
            }
        }

        return 0;
    }

    /// <summary>Cleans up after a run that ended while no daemon was running, and adds its exit to the state.</summary>
    private async Task CollectExitAsync(Container container, CancellationToken cancellation)
    {
        await teardown.DeleteFromRuntimeAsync(container.Id);
        await resources.ReleaseAsync(container.Id, keepRoot: false, cancellation);
        var exit = store.ReadExit(container.Id) ?? (container.State.IsRunning ? ExitRecord.Lost(time.GetUtcNow()) : null);
        if (exit is null || exit.FinishedAt == container.State.FinishedAt)
        {
            return;
        }

        states.Save(
            container,
            container.State with
            {
                Status = ContainerStatus.Exited,
                Pid = 0,
                ExitCode = exit.ExitCode,
                OomKilled = exit.OomKilled,
                EndUnseen = exit.IsLost,
                LeaseAtEnd = exit.Lease,
                StartedAt = container.State.StartedAt ?? PidFileTime(container.Id),
                FinishedAt = exit.FinishedAt,
                RunTime = null,
            }
        );
        events.Publish(container, "die", ("exitCode", exit.ExitCode.ToString(CultureInfo.InvariantCulture)));
    }

    /// <summary>An older version, or a daemon that was killed during the start, has left only the time of day.</summary>
    private long TimestampOf(DateTimeOffset? past) =>
        time.GetTimestamp() - (long)(Math.Max(0, (time.GetUtcNow() - past)?.TotalSeconds ?? 0) * time.TimestampFrequency);

    /// <summary>Returns when the runtime wrote the pid file, which is when it started the process.</summary>
    private DateTimeOffset PidFileTime(string id)
    {
        var file = Path.Combine(store.Bundle(id), OciRuntimeProcess.PidFileName);
        return File.Exists(file) ? File.GetLastWriteTimeUtc(file) : time.GetUtcNow();
    }
}
