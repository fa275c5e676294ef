using System.Net.Sockets;
using Swarm.Engine.Shim;
using Swarm.Engine.Streams;

namespace Swarm.Engine.Containers;

/// <summary>Connects a client's stream to a shim. Output keeps the shim's frames, except for terminals.</summary>
public sealed class AttachSession
{
    private readonly Task<ShimConnection?> _connection;
    private readonly ClientOutputOptions _output;
    private readonly Task _processEnded;
    private readonly Action _forget;
    private readonly bool _stdin;
    private readonly DetachKeys? _detachKeys;

    /// <param name="processEnded">Completes when the process has ended.</param>
    /// <param name="forget">Called if the client leaves before the connection exists.</param>
    internal AttachSession(
        Task<ShimConnection?> connection,
        ClientOutputOptions output,
        Task processEnded,
        bool stdin,
        DetachKeys? detachKeys,
        Action forget
    ) =>
        (_connection, _output, _processEnded, _stdin, _detachKeys, _forget) = (connection, output, processEnded, stdin, detachKeys, forget);

    /// <summary>
    /// The stream stays open until this completes, because clients query the exit code as soon as the stream ends.
    /// </summary>
    internal Task Outcome { get; init; } = Task.CompletedTask;

    /// <summary>
    /// Copies bytes until the process ends, or the client leaves or detaches. Returns whether it detached.
    /// </summary>
    /// <param name="client">A read of 0 bytes ends the input, but not the output.</param>
    /// <param name="hungUp">Ends the session once the client's input has been delivered, even if the process stays silent.</param>
    public async Task<bool> RunAsync(Stream client, CancellationToken cancellation, CancellationToken hungUp = default)
    {
        using var connection = await WaitForConnectionAsync(cancellation, _stdin ? default : hungUp);
        if (connection is null)
        {
            return false;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var output = CopyOutputAsync(connection, client, ended.Token);
        var input = CopyInputAsync(connection, client, ended.Token);
        try
        {
            // The session outlives the client's input, unless the client detaches.
            if (await Task.WhenAny(output, input) == input && await input)
            {
                return true;
            }

            await output.WaitAsync(hungUp);
            await Outcome.WaitAsync(cancellation);
            return false;
        }
        catch (Exception e) when (e is IOException || (e is OperationCanceledException && hungUp.IsCancellationRequested))
        {
            return false; // the client left
        }
        finally
        {
            await ended.CancelAsync();
            connection.Dispose();
            await Task.WhenAll(output, input)
                .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }

    /// <summary>Returns <c>null</c> if the process does not start, or if the client hangs up before.</summary>
    private async Task<ShimConnection?> WaitForConnectionAsync(CancellationToken cancellation, CancellationToken hungUp)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, hungUp);
        try
        {
            return await _connection.WaitAsync(either.Token);
        }
        catch (OperationCanceledException)
        {
            _forget();
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    private async Task CopyOutputAsync(ShimConnection connection, Stream client, CancellationToken cancellation)
    {
        using var output = new ClientOutput(client, _output);
        while (await connection.ReadAsync(cancellation) is { } frame)
        {
            if (
                frame.Kind is ShimFrameKind.Stdout or ShimFrameKind.Stderr
                && !await output.WriteAsync(_output.IsRaw ? frame.Payload : frame.Whole, _processEnded, cancellation)
            )
            {
                connection.Dispose(); // the shim no longer waits for this client
                break;
            }
        }

        await output.FlushAsync().WaitAsync(cancellation);
    }

    private async Task<bool> CopyInputAsync(ShimConnection connection, Stream client, CancellationToken cancellation)
    {
        if (!_stdin)
        {
            return false;
        }

        var buffer = new byte[ShimFrame.MaximumPayload];
        try
        {
            while (true)
            {
                var count = await client.ReadAsync(buffer, cancellation);
                var detach = -1;
                if (count > 0 && _detachKeys is not null)
                {
                    detach = _detachKeys.Find(buffer.AsSpan(0, count));
                }

                var payload = buffer.AsMemory(0, detach >= 0 ? detach : count);
                if (detach < 0 || payload.Length > 0)
                {
                    await connection.SendAsync(ShimFrameKind.Stdin, payload, cancellation);
                }

                if (detach >= 0 || count == 0)
                {
                    return detach >= 0;
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException)
        {
            return false; // the process or the client is gone; the task that copies the output knows which
        }
    }
}
