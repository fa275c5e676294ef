using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Grpc.Core;
using Swarm.Api.Http;

namespace Swarm.BuildKit.Connections;

/// <summary>
/// Sends every path and pattern for a client's folder as a separate header field, which BuildKit's clients require. .NET's
/// HTTP client joins the values of a header, so the joined field is split on its way to the connection (RFC 9113 section
/// 4.1, RFC 7541 section 6.2.2).
/// </summary>
public sealed class RepeatedHeader(Stream connection) : ConnectionStream
{
    public const string Excluded = "exclude-patterns",
        Followed = "followpaths";

    /// <summary>Suffix of the header that tells whether the values of another header are URL-encoded.</summary>
    public const string Encoded = "-encoded";

    /// <summary>Maximum size of a HEADERS frame that every peer accepts, in bytes.</summary>
    private const int MaxFrameSize = 16 * 1024;

    /// <summary>Size of a frame's header, offset of its type, and space reserved for other fields, in bytes.</summary>
    private const int FrameHeader = 9,
        TypeAt = 3,
        OtherFields = 2048;

    private const byte HeadersType = 1,
        Separator = (byte)',';

    /// <summary>The starts of the fields: a literal field without indexing, followed by its name.</summary>
    private static readonly byte[][] Fields =
    [
        .. new[] { Excluded, Followed }.Select(byte[] (name) => [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name)]),
    ];

    private static readonly byte[] Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray();

    /// <summary>Adds a header, unless there are no values or the headers would exceed one frame.</summary>
    public static void TryAdd(Metadata headers, string name, IReadOnlyList<string> values)
    {
        // Old clients do not decode, so values are encoded only if they must be.
        var isPlain = values.All(value => value.All(c => c is >= '!' and <= '~' and not (char)Separator));
        var joined = string.Join((char)Separator, isPlain ? values : values.Select(Uri.EscapeDataString));
        if (joined.Length == 0 || headers.Sum(other => SizeOf(other.Value)) + SizeOf(joined) > MaxFrameSize - OtherFields)
        {
            return;
        }

        headers.Add(name, joined);
        if (!isPlain)
        {
            headers.Add(name + Encoded, "1");
        }

        static int SizeOf(string joined) => joined.Length + ((joined.Count(c => c == Separator) + 1) * (Fields[0].Length + sizeof(int)));
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.ReadAsync(buffer, cancellationToken);

    /// <param name="buffer">Complete frames. The HTTP client never writes partial ones.</param>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        foreach (var field in Fields)
        {
            buffer = buffer.Span.IndexOf(field) < 0 ? buffer : Split(buffer.Span, field);
        }

        return connection.WriteAsync(buffer, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        connection.Dispose();
        base.Dispose(disposing);
    }

    private static ReadOnlyMemory<byte> Split(ReadOnlySpan<byte> frames, byte[] field)
    {
        var output = new ArrayBufferWriter<byte>(frames.Length * 2);
        Span<byte> changed = stackalloc byte[FrameHeader];
        if (frames.StartsWith(Preface))
        {
            output.Write(Preface);
            frames = frames[Preface.Length..];
        }

        while (frames.Length >= FrameHeader && LengthOf(frames) is var length && frames.Length >= FrameHeader + length)
        {
            var header = frames[..FrameHeader];
            var payload = frames.Slice(FrameHeader, length);
            var at = header[TypeAt] == HeadersType ? payload.IndexOf(field) : -1;
            if (at < 0)
            {
                output.Write(frames[..(FrameHeader + length)]);
            }
            else
            {
                var fields = new ArrayBufferWriter<byte>(length * 2);
                fields.Write(payload[..at]);
                var rest = payload[(at + field.Length)..];
                var count = ReadLength(ref rest);
                foreach (var range in rest[..count].Split(Separator))
                {
                    fields.Write(field);
                    WriteLength(fields, rest[range].Length);
                    fields.Write(rest[range]);
                }

                fields.Write(rest[count..]);
                header.CopyTo(changed);
                (changed[0], changed[1], changed[2]) = (
                    (byte)(fields.WrittenCount >> 16),
                    (byte)(fields.WrittenCount >> 8),
                    (byte)fields.WrittenCount
                );
                output.Write(changed);
                output.Write(fields.WrittenSpan);
            }

            frames = frames[(FrameHeader + length)..];
        }

        output.Write(frames);
        return output.WrittenMemory;
    }

    private static int LengthOf(ReadOnlySpan<byte> frame) => (int)(BinaryPrimitives.ReadUInt32BigEndian(frame) >> 8);

    /// <summary>Reads an integer with a 7-bit prefix (RFC 7541 section 5.1).</summary>
    private static int ReadLength(ref ReadOnlySpan<byte> bytes)
    {
        const int prefix = 0x7F;
        var value = bytes[0] & prefix;
        bytes = bytes[1..];
        for (var shift = 0; value >= prefix; shift += 7)
        {
            var next = bytes[0];
            bytes = bytes[1..];
            value += (next & prefix) << shift;
            if (next <= prefix)
            {
                break;
            }
        }

        return value;
    }

    private static void WriteLength(ArrayBufferWriter<byte> output, int value)
    {
        const int prefix = 0x7F;
        if (value < prefix)
        {
            Add(output, value);
            return;
        }

        Add(output, prefix);
        for (value -= prefix; value > prefix; value >>= 7)
        {
            Add(output, (value & prefix) | 0x80);
        }

        Add(output, value);
    }

    private static void Add(ArrayBufferWriter<byte> output, int value)
    {
        output.GetSpan(1)[0] = (byte)value;
        output.Advance(1);
    }
}
