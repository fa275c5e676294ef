using System.Buffers;
using System.IO.Pipelines;

namespace Swarm.Api.Http;

/// <summary>The raw connection. It supports one reader and one writer at a time.</summary>
public sealed class HijackedStream(IDuplexPipe transport) : ConnectionStream
{
    /// <summary>Never disposed, because a pending write may cancel it after the stream has been disposed.</summary>
    private readonly CancellationTokenSource _closed = new();

    /// <summary>Cancelled when a write finds that the client has disconnected.</summary>
    internal CancellationToken Closed => _closed.Token;

    /// <summary>Is awaited once, before the next write.</summary>
    internal Func<CancellationToken, Task>? BeforeWrite { get; set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await transport.Input.ReadAsync(cancellationToken);
        var slice = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, buffer.Length));
        slice.CopyTo(buffer.Span);

        // Must be read before AdvanceTo, which recycles the segments that the length depends on.
        var count = (int)slice.Length;
        transport.Input.AdvanceTo(slice.End);
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (BeforeWrite is { } wait)
        {
            BeforeWrite = null;
            await wait(cancellationToken);
        }

        var flushed = await transport.Output.WriteAsync(buffer, cancellationToken);
        if (flushed.IsCompleted)
        {
            await _closed.CancelAsync();
            throw new IOException("the client closed the connection");
        }
    }
}
