using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Swarm.Linux;

namespace Swarm.Api.Http;

/// <summary>
/// Lets blocking code, such as archive readers and writers, use a body on a thread of its own until the client disconnects.
/// </summary>
internal static class BlockingBody
{
    public static Task WriteBlockingAsync(this HttpContext context, Action<Stream> write)
    {
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        return Task.Run(() =>
        {
            // Not disposed, because that would flush the buffer. An error before the first byte can still be returned as a status.
            var output = new BufferedStream(new AbortableStream(context.Response.Body, context.RequestAborted), AbortableStream.BufferSize);
            write(output);
            output.Flush();
        });
    }

    public static Task ReadBlockingAsync(this HttpContext context, Action<Stream> read)
    {
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        return Task.Run(() =>
        {
            using var input = new AbortableStream(context.Request.Body, context.RequestAborted);
            read(input);
        });
    }

    /// <summary>
    /// Throws once the client has disconnected. Kestrel silently discards what is written to a closed connection, so the
    /// writer would never stop.
    /// </summary>
    private sealed class AbortableStream(Stream inner, CancellationToken disconnected) : SequentialStream
    {
        public const int BufferSize = 64 * 1024;

        public override bool CanRead => inner.CanRead;

        public override bool CanWrite => inner.CanWrite;

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            disconnected.ThrowIfCancellationRequested();
            return inner.Read(buffer);
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            disconnected.ThrowIfCancellationRequested();
            inner.Write(buffer);
        }

        public override void Flush()
        {
            disconnected.ThrowIfCancellationRequested();
            inner.Flush();
        }
    }
}
