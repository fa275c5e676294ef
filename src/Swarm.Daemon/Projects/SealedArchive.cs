using Swarm.Security.Keys;

namespace Swarm.Daemon.Projects;

/// <summary>
/// Encrypts the archive of a project. Format 2 is the byte 2 and a box of <see cref="SealedBytes"/> for each chunk, whose purpose has the
/// chunk's number. Only the last chunk is not full, so chunks cannot be reordered or cut off unnoticed. Format 1, a single box, is only
/// read.
/// </summary>
internal static class SealedArchive
{
    private const string Purpose = "project files";
    private const byte Chunked = 2;
    private const int ChunkBytes = 64 << 10;

    internal static async Task SealAsync(byte[] key, Stream plain, Action<byte[]> write, CancellationToken cancellation)
    {
        write([Chunked]);
        var chunk = new byte[ChunkBytes];
        for (var (number, count) = (0, chunk.Length); count == chunk.Length; number++)
        {
            count = await plain.ReadAtLeastAsync(chunk, chunk.Length, throwOnEndOfStream: false, cancellation);
            write(SealedBytes.Seal(key, $"{Purpose} {number}", chunk.AsSpan(0, count)));
        }
    }

    /// <exception cref="IOException">The archive is damaged or incomplete.</exception>
    internal static async Task OpenAsync(byte[] key, Stream archive, Stream plain, CancellationToken cancellation)
    {
        var format = new byte[1];
        await archive.ReadExactlyAsync(format, cancellation);
        if (format[0] != Chunked)
        {
            await plain.WriteAsync(Open(key, Purpose, await ReadAllAsync(format, archive, cancellation)), cancellation);
            return;
        }

        var box = new byte[ChunkBytes + SealedBytes.Overhead];
        for (var (number, count) = (0, box.Length); count == box.Length; number++)
        {
            count = await archive.ReadAtLeastAsync(box, box.Length, throwOnEndOfStream: false, cancellation);
            await plain.WriteAsync(Open(key, $"{Purpose} {number}", box.AsSpan(0, count)), cancellation);
        }
    }

    private static byte[] Open(byte[] key, string purpose, ReadOnlySpan<byte> box) =>
        SealedBytes.Open(key, purpose, box) ?? throw new IOException("they are damaged");

    private static async Task<ArraySegment<byte>> ReadAllAsync(byte[] start, Stream rest, CancellationToken cancellation)
    {
        using var all = new MemoryStream();
        await all.WriteAsync(start, cancellation);
        await rest.CopyToAsync(all, cancellation);
        return new ArraySegment<byte>(all.GetBuffer(), 0, (int)all.Length);
    }
}
