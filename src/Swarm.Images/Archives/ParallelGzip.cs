using System.Buffers;
using System.IO.Compression;

namespace Swarm.Images.Archives;

/// <summary>
/// Compresses on several processors. Each part of the input becomes a member of one gzip file (RFC 1952, section 2.2).
/// The output does not depend on the number of processors.
/// </summary>
internal static class ParallelGzip
{
    /// <summary>Size of a part in bytes. A change gives every larger layer another digest.</summary>
    public const int PartSize = 1 << 20;

    /// <summary>The sample of a part: this many evenly spread pieces of this many bytes.</summary>
    private const int Pieces = 16,
        PieceSize = 2048;

    /// <summary>By this factor, the sample may grow without the search for repetitions.</summary>
    private const double MaxGrowth = 1.03;

    private static readonly ZLibCompressionOptions Searching = new() { CompressionLevel = 6 },
        RunsOnly = new() { CompressionLevel = 6, CompressionStrategy = ZLibCompressionStrategy.RunLengthEncoding };

    /// <summary>Number of parts in memory. The others are compressed while one is read or written.</summary>
    private static readonly int MaxParts = Math.Min(Environment.ProcessorCount, 8) + 2;

    /// <param name="input">Must not be empty.</param>
    public static async Task CompressAsync(Stream input, Stream output)
    {
        await foreach (var member in MembersAsync(input))
        {
            output.Write(member.Span);
        }
    }

    /// <summary>Returns the members in their order. Each is valid until the next one is requested.</summary>
    /// <param name="input">Must not be empty.</param>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> MembersAsync(Stream input)
    {
        var parts = new Queue<Task<MemoryStream>>();
        var unused = new Stack<MemoryStream>();
        for (var length = PartSize; length == PartSize; )
        {
            var part = ArrayPool<byte>.Shared.Rent(PartSize);
            var count = length = input.ReadAtLeast(part.AsSpan(0, PartSize), PartSize, throwOnEndOfStream: false);
            if (count > 0)
            {
                var member = unused.TryPop(out var free) ? free : new MemoryStream();
                parts.Enqueue(Task.Run(() => Compress(part, count, member)));
            }

            while (parts.Count >= (length == PartSize ? MaxParts : 1))
            {
                var member = await parts.Dequeue();
                yield return member.GetBuffer().AsMemory(0, (int)member.Length);
                member.SetLength(0);
                unused.Push(member);
            }
        }
    }

    /// <param name="part">Returned to the pool.</param>
    private static MemoryStream Compress(byte[] part, int length, MemoryStream member)
    {
        using (var gzip = new GZipStream(member, OptionsFor(part.AsSpan(0, length)), leaveOpen: true))
        {
            gzip.Write(part, 0, length);
        }

        ArrayPool<byte>.Shared.Return(part);
        return member;
    }

    /// <summary>The search for repetitions takes most of the time, and finds nothing in files that are compressed already.</summary>
    private static ZLibCompressionOptions OptionsFor(ReadOnlySpan<byte> part) =>
        part.Length == PartSize && SampleSize(part, RunsOnly) <= SampleSize(part, Searching) * MaxGrowth ? RunsOnly : Searching;

    private static long SampleSize(ReadOnlySpan<byte> part, ZLibCompressionOptions options)
    {
        using var sample = new MemoryStream();
        using (var deflate = new DeflateStream(sample, options, leaveOpen: true))
        {
            for (var at = 0; at < PartSize; at += PartSize / Pieces)
            {
                deflate.Write(part.Slice(at, PieceSize));
            }
        }

        return sample.Length;
    }
}
