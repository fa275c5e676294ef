using Swarm.Engine.Containers;
using Swarm.Images;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tasks;

/// <summary>Connects the client of `service run` to a container that is about to start, and ends the container with the call.</summary>
internal sealed class MainProcess(ContainerEngine engine, Container container)
{
    /// <summary>The first message says that the container may start. The last has the exit code, unless it never ran.</summary>
    /// <param name="call">Cancels the reading of <paramref name="inputs"/>.</param>
    internal async IAsyncEnumerable<ExecOutput> RelayAsync(bool hasInput, IAsyncEnumerator<ExecInput> inputs, CancellationTokenSource call)
    {
        var (exit, cancellation) = (container.NextExit, call.Token);
        var session = await engine.Streams.AttachAsync(container, new(hasInput, Stdout: true, Stderr: true, Keys: null), cancellation);
        var stream = new ExecStream();
        var feeding = stream.FeedAsync(inputs, hasInput, size => ResizeAsync(size, cancellation), cancellation);
        var running = stream.RunAsync(session, cancellation);
        try
        {
            yield return new ExecOutput();
            await foreach (var bytes in stream.Output.ReadAllAsync(cancellation))
            {
                yield return new ExecOutput { Bytes = bytes };
            }

            await running;
            if (await await Task.WhenAny(exit, container.Removed).WaitAsync(cancellation) is { StartedAt: not null } state)
            {
                yield return new ExecOutput { ExitCode = state.ExitCode };
            }
            else
            {
                // The manager removes the task once it has read why the start failed.
                await container.Removed.WaitAsync(cancellation);
            }
        }
        finally
        {
            await call.CancelAsync();
            await Task.WhenAll(feeding, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!exit.IsCompleted)
            {
                await AbandonAsync();
            }
        }
    }

    private async Task AbandonAsync()
    {
        try
        {
            // The order to start may still be on its way.
            if (!await engine.Lifecycle.StopAsync(container, seconds: null, signal: "", CancellationToken.None))
            {
                await engine.RemoveAsync(container, force: true, removeVolumes: true, CancellationToken.None);
            }
        }
        catch (EngineException) when (container.Removing)
        {
            // The removal of the task came first.
        }
    }

    private async Task ResizeAsync(TerminalSize size, CancellationToken cancellation)
    {
        try
        {
            await engine.Streams.ResizeAsync(container, (ushort)size.Rows, (ushort)size.Columns, cancellation);
        }
        catch (EngineException e) when (e.Status == 409)
        {
            // The process has ended, or has not started. It starts with the size in its task.
        }
    }
}
