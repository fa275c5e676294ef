using System.Threading.Channels;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tasks;

/// <summary>Converts between the byte streams of an exec and the messages exchanged with a client on another node.</summary>
public sealed class ExecStream : ConnectionStream
{
    /// <summary>Maximum number of queued chunks per direction. The sender then waits.</summary>
    private const int MaxQueued = 8;

    private readonly Channel<byte[]> _input = Channel.CreateBounded<byte[]>(new BoundedChannelOptions(MaxQueued) { SingleReader = true });
    private readonly Channel<byte[]> _output = Channel.CreateBounded<byte[]>(new BoundedChannelOptions(MaxQueued) { SingleReader = true });
    private ReadOnlyMemory<byte> _remaining;

    /// <summary>Output of the process.</summary>
    internal ChannelReader<byte[]> Output => _output.Reader;

    /// <summary>Runs the session on this stream, and then ends the output. Returns true if the client detached.</summary>
    internal async Task<bool> RunAsync(AttachSession session, CancellationToken cancellation)
    {
        try
        {
            return await session.RunAsync(this, cancellation);
        }
        finally
        {
            _output.Writer.TryComplete();
        }
    }

    /// <summary>Forwards the client's messages until it disconnects or is cancelled.</summary>
    /// <param name="hasInput">The process has a standard input. Otherwise only terminal sizes are forwarded.</param>
    internal async Task FeedAsync(
        IAsyncEnumerator<ExecInput> messages,
        bool hasInput,
        Func<TerminalSize, Task> resize,
        CancellationToken cancellation
    )
    {
        try
        {
            while (await messages.MoveNextAsync())
            {
                var message = messages.Current;
                if (message.Size is { } size)
                {
                    await resize(size);
                }

                if (hasInput && message.Stdin.Length > 0)
                {
                    await _input.Writer.WriteAsync(message.Stdin, cancellation);
                }

                if (message.IsStdinOver)
                {
                    _input.Writer.TryComplete();
                }
            }
        }
        finally
        {
            _input.Writer.TryComplete();
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_remaining.IsEmpty)
        {
            if (!await _input.Reader.WaitToReadAsync(cancellationToken))
            {
                return 0;
            }

            _remaining = _input.Reader.TryRead(out var chunk) ? chunk : default;
        }

        var count = Math.Min(_remaining.Length, buffer.Length);
        _remaining[..count].CopyTo(buffer);
        _remaining = _remaining[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await _output.Writer.WriteAsync(buffer.ToArray(), cancellationToken);
        }
        catch (ChannelClosedException e)
        {
            throw new IOException("the client has disconnected", e);
        }
    }
}
