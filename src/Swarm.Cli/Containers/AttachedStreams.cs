using System.Net.Sockets;
using System.Runtime.InteropServices;
using Swarm.Api.Client;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Linux;

namespace Swarm.Cli.Containers;

/// <summary>Connects the standard streams of this process to those of a process in a container.</summary>
internal sealed class AttachedStreams(Session session, UpgradedConnection connection, bool hasTerminal, string? detachKeys) : IDisposable
{
    private const int BufferSize = 32 * 1024;

    private readonly TaskCompletionSource _detached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDisposable? _rawMode;

    /// <summary>Copies until the output ends or the user types the detach keys.</summary>
    /// <returns>Whether the user detached.</returns>
    public async Task<bool> RunAsync(bool sendsInput, CancellationToken cancellation)
    {
        await session.FlushAsync();
        if (sendsInput)
        {
            if (hasTerminal && session.Streams.InputTerminal is { } terminal)
            {
                _rawMode = Terminal.MakeRaw(terminal);
            }

            // Reading stdin cannot be cancelled, so this task is not awaited.
            _ = SendInputAsync(cancellation);
        }

        var output = ContainerOutput.CopyAsync(connection.Stream, !hasTerminal && connection.IsMultiplexed, session.Streams, cancellation);
        var isDetached = await Task.WhenAny(output, _detached.Task) == _detached.Task;
        if (!isDetached)
        {
            await output;
        }

        return isDetached;
    }

    public void Dispose() => _rawMode?.Dispose();

    /// <summary>Returns the exit code of a container after its output has ended, or 0 if the user detached.</summary>
    /// <exception cref="CommandException">The engine could not wait for the container.</exception>
    public static async Task<int> ExitCodeAsync(Task<bool> copying, Task<ContainerWaited> exit)
    {
        if (await copying)
        {
            return 0;
        }

        var waited = await exit;
        if (waited.Error is { Message.Length: > 0 } error && waited.StatusCode == 0)
        {
            throw new CommandException($"error waiting for container: {error.Message}");
        }

        return waited.StatusCode;
    }

    /// <summary>Sends the terminal size to the engine, now and on every change.</summary>
    public static IDisposable? FollowSize(Session session, string container, CancellationToken cancellation) =>
        FollowSize(session, (rows, columns) => session.Engine.ResizeContainerAsync(container, rows, columns, cancellation));

    /// <param name="resize">Receives the rows and the columns.</param>
    public static IDisposable? FollowSize(Session session, Func<int, int, Task> resize)
    {
        if (session.Streams.OutputTerminal is not { } terminal)
        {
            return null;
        }

        Resize();
        return PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => Resize());

        void Resize()
        {
            if (Terminal.SizeOf(terminal) is { Rows: > 0 } size)
            {
                _ = ResizeAsync(size.Rows, size.Columns);
            }
        }

        async Task ResizeAsync(int rows, int columns)
        {
            try
            {
                await resize(rows, columns);
            }
            catch (Exception e) when (e is EngineClientException or EngineUnreachableException)
            {
                // The process is not running, so its terminal has no size.
            }
        }
    }

    private async Task SendInputAsync(CancellationToken cancellation)
    {
        var keys = hasTerminal ? DetachKeys.Parse(detachKeys) : null;
        var buffer = new byte[BufferSize];
        try
        {
            int read;
            while ((read = await ReadInputAsync(buffer, cancellation)) > 0)
            {
                var end = keys?.Find(buffer.AsSpan(0, read)) ?? -1;
                await connection.Stream.WriteAsync(buffer.AsMemory(0, end < 0 ? read : end), cancellation);
                if (end >= 0)
                {
                    _detached.SetResult();
                    return;
                }
            }

            await connection.FinishInputAsync();
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The process has exited. The output task reports it.
        }
    }

    /// <summary>An input that cannot be read ends, because the process would otherwise wait for it forever.</summary>
    private async Task<int> ReadInputAsync(byte[] buffer, CancellationToken cancellation)
    {
        try
        {
            return await session.Streams.Input.ReadAsync(buffer, cancellation);
        }
        catch (IOException e)
        {
            await session.Error.WriteLineAsync(e.Message);
            return 0;
        }
    }
}
