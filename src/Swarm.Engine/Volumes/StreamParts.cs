using System.Buffers.Binary;
using Swarm.Images.Archives;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Puts the streams of several volumes into one. A part consists of chunks, each after its length (32 bits, big-endian), and ends
/// with an empty chunk. Blocking.
/// </summary>
public static class StreamParts
{
    private const int MaxChunk = 1 << 20;

    internal static void Write(Stream output, Action<Stream> write)
    {
        write(
            new WriteOnlyStream(bytes =>
            {
                for (var start = 0; start < bytes.Length; start += MaxChunk)
                {
                    WriteChunk(output, bytes.Slice(start, Math.Min(MaxChunk, bytes.Length - start)));
                }
            })
        );
        WriteChunk(output, []);
    }

    /// <summary>Returns the next part, which must be read to its end before the one that follows.</summary>
    public static Stream Read(Stream input) => new Part(input);

    private static void WriteChunk(Stream output, ReadOnlySpan<byte> bytes)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, bytes.Length);
        output.Write(length);
        output.Write(bytes);
    }

    private sealed class Part(Stream input) : ReadOnlyStream
    {
        private int _left;
        private bool _hasEnded;

        public override int Read(Span<byte> buffer)
        {
            if (_left == 0 && !_hasEnded)
            {
                Span<byte> length = stackalloc byte[sizeof(int)];
                input.ReadExactly(length);
                _left = BinaryPrimitives.ReadInt32BigEndian(length);
                _hasEnded = _left == 0;
            }

            if (_left is < 0 or > MaxChunk)
            {
                throw new IOException("the stream of several volumes is damaged");
            }

            var count = Math.Min(_left, buffer.Length);
            input.ReadExactly(buffer[..count]);
            _left -= count;
            return count;
        }
    }
}
