using System.Buffers;
using System.Buffers.Binary;
using MessagePack;
using SerializerFoundation;

namespace Swarm.Store.Replication;

/// <summary>
/// Serializes the whole store: format (1 byte), index (little-endian 64-bit), then every object as table (1 byte),
/// length (little-endian 32-bit) and that many bytes of MessagePack, terminated by table 0. In format 2 an object
/// consists of ID, version, creation and update time (ticks, UTC), unique name or nil, and the record as originally
/// written; in format 1 only of the record. The code that stores or sends a snapshot adds the checksum. Two replicas
/// that have applied the same entries write identical bytes, regardless of their versions
/// (docs/decisions/0011-format-compatibility.md).
/// </summary>
internal static class StoreSnapshot
{
    private const byte FirstFormat = 1;
    private const byte Format = 2;
    internal const byte End = 0;
    internal const int RowFields = 6;

    /// <summary>Maximum number of parts being decoded.</summary>
    private const int MaxDecoding = 16;

    internal static void Write(StoreView view, Stream output)
    {
        var buffered = new BufferedStream(output, 1 << 16);
        Span<byte> head = stackalloc byte[9];
        head[0] = Format;
        BinaryPrimitives.WriteInt64LittleEndian(head[1..], view.Index);
        buffered.Write(head);
        var body = new ArrayBufferWriter<byte>(1 << 12);
        foreach (var row in view.Rows())
        {
            body.ResetWrittenCount();
            Write(body, row);
            head[0] = (byte)row.Table;
            BinaryPrimitives.WriteInt32LittleEndian(head[1..], body.WrittenCount);
            buffered.Write(head[..5]);
            buffered.Write(body.WrittenSpan);
        }

        buffered.WriteByte(End);
        buffered.Flush();
    }

    /// <exception cref="InvalidDataException">The data is not a snapshot in a format known to this version.</exception>
    /// <exception cref="EndOfStreamException">The data is truncated.</exception>
    internal static StoreView Read(Stream input)
    {
        var buffered = new BufferedStream(input, 1 << 16);
        Span<byte> head = stackalloc byte[9];
        buffered.ReadExactly(head);
        var format = head[0];
        if (format is not (FirstFormat or Format))
        {
            throw new InvalidDataException($"unsupported snapshot format {format}");
        }

        var index = BinaryPrimitives.ReadInt64LittleEndian(head[1..]);
        var view = new StoreView.Builder();
        var decoding = new Queue<Task<List<DecodedRow>>>();
        for (var ended = false; !ended; )
        {
            var rows = new SnapshotRows(format == FirstFormat);
            ended = !rows.Fill(buffered);
            decoding.Enqueue(Task.Run(rows.Decode));
            while (decoding.Count > (ended ? 0 : MaxDecoding))
            {
                decoding.Dequeue().GetAwaiter().GetResult().ForEach(view.Add);
            }
        }

        return view.Build(index);
    }

    private static void Write(ArrayBufferWriter<byte> output, StoredRow row)
    {
        var writer = new BufferWriterWriteBuffer(output);
        writer.WriteArrayHeader(RowFields);
        writer.WriteString(row.Id);
        writer.WriteInt64(row.Version);
        writer.WriteInt64(row.CreatedAt.UtcTicks);
        writer.WriteInt64(row.UpdatedAt.UtcTicks);
        writer.WriteString(row.Name);
        writer.WriteBinary(row.Body);
        writer.Flush();
    }
}
