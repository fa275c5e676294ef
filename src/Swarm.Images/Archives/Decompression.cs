using System.IO.Compression;
using ZstdSharp;

namespace Swarm.Images.Archives;

public enum CompressionKind
{
    None,
    Gzip,
    Zstd,
    Bzip2,
    Xz,
}

/// <summary>Detects compression by magic bytes and ignores media types: gzip (RFC 1952), zstd (RFC 8878), bzip2, xz or none.</summary>
public static class Decompression
{
    private const int BufferSize = 256 * 1024;

    private static ReadOnlySpan<byte> Gzip => [0x1F, 0x8B, 0x08];

    private static ReadOnlySpan<byte> Zstd => [0x28, 0xB5, 0x2F, 0xFD];

    private static ReadOnlySpan<byte> Bzip2 => "BZh"u8;

    private static ReadOnlySpan<byte> Xz => [0xFD, 0x37, 0x7A, 0x58];

    /// <param name="start">The first four bytes, or fewer if the stream is shorter.</param>
    public static CompressionKind KindOf(ReadOnlySpan<byte> start) =>
        start.StartsWith(Gzip) ? CompressionKind.Gzip
        : start.StartsWith(Zstd) ? CompressionKind.Zstd
        : start.StartsWith(Bzip2) ? CompressionKind.Bzip2
        : start.StartsWith(Xz) ? CompressionKind.Xz
        : CompressionKind.None;

    /// <summary>Returns the decompressed stream. Disposing it disposes <paramref name="input"/>.</summary>
    public static Stream Open(Stream input)
    {
        var buffered = new BufferedStream(input, BufferSize);
        var start = new byte[4];
        var length = buffered.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        var whole = new PrefixedStream(start.AsMemory(0, length), buffered);
        return KindOf(start.AsSpan(0, length)) switch
        {
            CompressionKind.Gzip => new GZipStream(whole, CompressionMode.Decompress),
            CompressionKind.Zstd => new ZstdStream(new DecompressionStream(whole, BufferSize, leaveOpen: false)),
            CompressionKind.Bzip2 => FilterProcess.Start("bzip2", whole),
            CompressionKind.Xz => FilterProcess.Start("xz", whole),
            _ => whole,
        };
    }

    /// <summary>Reports faults of the data as the other formats do. The library refuses windows above 128 MiB.</summary>
    private sealed class ZstdStream(DecompressionStream inner) : ReadOnlyStream
    {
        public override int Read(Span<byte> buffer)
        {
            try
            {
                return inner.Read(buffer);
            }
            catch (ZstdException e) when (e.Code == ZstdSharp.Unsafe.ZSTD_ErrorCode.ZSTD_error_frameParameter_windowTooLarge)
            {
                throw new InvalidDataException(
                    "the archive's zstd window exceeds the limit of 128 MiB: compress it without --long",
                    new InsufficientMemoryException(e.Message, e)
                );
            }
            catch (Exception e) when (e is ZstdException or EndOfStreamException)
            {
                throw new InvalidDataException($"the archive is corrupt: zstd: {e.Message}", e);
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                inner.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
