using System.Buffers;
using System.IO.Pipelines;

namespace Swarm.Proxy.Visitors;

/// <summary>Reads the beginning of a connection, before TLS or HTTP does. Throws <see cref="IOException"/> if it ends first.</summary>
internal static class FirstBytes
{
    internal static Task<byte[]> PeekAsync(PipeReader input, int count, CancellationToken cancellation) =>
        ReadAsync(input, count, consumed: 0, cancellation);

    internal static Task<byte[]> TakeAsync(PipeReader input, int count, CancellationToken cancellation) =>
        ReadAsync(input, count, count, cancellation);

    private static async Task<byte[]> ReadAsync(PipeReader input, int count, int consumed, CancellationToken cancellation)
    {
        var received = (await input.ReadAtLeastAsync(count, cancellation)).Buffer;
        if (received.Length < count)
        {
            throw new EndOfStreamException();
        }

        var bytes = received.Slice(0, count).ToArray();
        input.AdvanceTo(received.GetPosition(consumed));
        return bytes;
    }
}
