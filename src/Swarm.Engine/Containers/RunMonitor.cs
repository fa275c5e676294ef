using System.Globalization;
using Microsoft.Extensions.Logging;
using Swarm.Engine.Shim;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Follows the shims of running containers until they end.</summary>
/// <param name="ended">Cancelled when the daemon ends. The shims keep running.</param>
internal sealed partial class RunMonitor(
    ContainerStore store,
    ContainerTeardown teardown,
    TimeProvider time,
    ILogger logger,
    CancellationToken ended
)
{
    /// <summary>Follows a run until its shim is gone.</summary>
    /// <param name="exited">Handles the exit of the process. It is not called if the daemon ends first.</param>
    /// <param name="oomKilled">Handles a new number of out-of-memory kills.</param>
    public async Task FollowAsync(
        Container container,
        ContainerRun run,
        Func<Container, ExitRecord, Task> exited,
        Func<Container, int, Task> oomKilled
    )
    {
        ExitRecord? exit = null;
        try
        {
            while (await run.Control.ReadAsync(ended) is { } frame)
            {
                if (frame.Kind == ShimFrameKind.Exited)
                {
                    exit = ExitRecord.Parse(frame.Payload.Span);
                    _ = exited(container, exit);
                }
                else if (frame.Kind == ShimFrameKind.OomKilled)
                {
                    _ = oomKilled(container, int.Parse(frame.Payload.Span, CultureInfo.InvariantCulture));
                }
            }
        }
        catch (OperationCanceledException)
        {
            return; // the next daemon follows the shim
        }

        run.Control.Dispose();
        if (run.ShimPid > 0)
        {
            ChildProcess.Wait(run.ShimPid);
        }

        if (exit is null)
        {
            ShimLost(container.Id);
            await teardown.DeleteFromRuntimeAsync(container.Id);
            run.CompleteGone();
            await exited(container, store.ReadExit(container.Id) ?? ExitRecord.Lost(time.GetUtcNow()));
            return;
        }

        run.CompleteGone();
    }
}
