using Microsoft.AspNetCore.Http;
using Swarm.Linux;

namespace Swarm.Api.Authorization;

/// <summary>
/// Buffers a response with a known length of at most <see cref="Limit"/> bytes until it is released. Everything else passes
/// through. Disposing the stream does not release the buffer.
/// </summary>
internal sealed class BufferedResponse(HttpResponse response, Stream client) : SequentialStream
{
    public const int Limit = 1 << 20;
    private bool _passes;

    public MemoryStream Held { get; } = new();

    public override bool CanRead => false;

    public override bool CanWrite => true;

    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        _passes = true;
        if (Held.Length == 0)
        {
            return; // some responses, such as 204, must not have a body, not even an empty one
        }

        await client.WriteAsync(Held.GetBuffer().AsMemory(0, (int)Held.Length), cancellation);
        Held.SetLength(0);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!TryHold(buffer.Span))
        {
            await ReleaseAsync(cancellationToken);
            await client.WriteAsync(buffer, cancellationToken);
        }
    }

    /// <summary>Used by blocking writers, such as archives.</summary>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (!TryHold(buffer))
        {
            client.Write(Held.GetBuffer().AsSpan(0, (int)Held.Length));
            Held.SetLength(0);
            client.Write(buffer);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        _passes || response.ContentLength is null ? client.FlushAsync(cancellationToken) : Task.CompletedTask;

    public override void Flush()
    {
        if (_passes)
        {
            client.Flush();
        }
    }

    private bool TryHold(ReadOnlySpan<byte> buffer)
    {
        _passes |= response.ContentLength is null or > Limit || Held.Length + buffer.Length > Limit;
        if (!_passes)
        {
            Held.Write(buffer);
        }

        return !_passes;
    }
}
