using System.Buffers.Binary;
using System.Text;

namespace Swarm.Manager.Operations.Tracing;

/// <summary>
/// Encodes an ExportTraceServiceRequest in the wire format of Protocol Buffers. The field numbers are those of
/// opentelemetry/proto/trace/v1/trace.proto and common/v1/common.proto.
/// </summary>
internal static class OtlpMessage
{
    private const int Varint = 0,
        Fixed64 = 1,
        Delimited = 2;

    private const byte KindInternal = 1,
        StatusError = 2;

    internal static byte[] Encode(IEnumerable<(string Name, string Value)> resource, IEnumerable<TraceSpan> spans)
    {
        byte[] scopeSpans = [.. Field(1, Field(1, "swarm")), .. spans.SelectMany(span => Field(2, Span(span)))];
        return Field(1, [.. Field(1, Attributes(1, resource)), .. Field(2, scopeSpans)]);
    }

    private static byte[] Span(TraceSpan span) =>
        [
            .. Field(1, TraceSpan.TraceId(span.Trace)),
            .. Field(2, TraceSpan.SpanId(span.Key)),
            .. span.Parent is null ? [] : Field(4, TraceSpan.SpanId(span.Parent)),
            .. Field(5, span.Name),
            Tag(6, Varint),
            KindInternal,
            .. Time(7, span.Start),
            .. Time(8, span.End),
            .. Attributes(9, span.Attributes),
            .. span.Error.Length == 0 ? [] : Field(15, [.. Field(2, span.Error), Tag(3, Varint), StatusError]),
        ];

    private static byte[] Attributes(int number, IEnumerable<(string Name, string Value)> attributes) =>
        [
            .. attributes
                .Where(one => one.Value.Length > 0)
                .SelectMany(one => Field(number, [.. Field(1, one.Name), .. Field(2, Field(1, one.Value))])),
        ];

    private static byte[] Time(int number, DateTimeOffset time)
    {
        var field = new byte[1 + sizeof(long)];
        field[0] = Tag(number, Fixed64);
        BinaryPrimitives.WriteInt64LittleEndian(field.AsSpan(1), (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);
        return field;
    }

    private static byte[] Field(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    private static byte[] Field(int number, byte[] content)
    {
        List<byte> head = [Tag(number, Delimited)];
        var length = content.Length;
        for (; length >= 0x80; length >>= 7)
        {
            head.Add((byte)(length | 0x80));
        }

        return [.. head, (byte)length, .. content];
    }

    /// <summary>Numbers up to 15 fit into one byte.</summary>
    private static byte Tag(int number, int type) => (byte)((number << 3) | type);
}
