using System.Runtime.CompilerServices;
using MessagePack;
using SerializerFoundation;

namespace Swarm.Model;

/// <summary>
/// Calls MessagePack for the generated formatters. The compiler would otherwise inline these calls, which takes up to 2 kB for each field.
/// </summary>
public static class FieldCodec
{
    /// <summary>Data that nests more records than this is refused before it exhausts the stack.</summary>
    private const int MaxDepth = 500;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteNil(ref BufferWriterWriteBuffer writer) => writer.WriteNil();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteBoolean(ref BufferWriterWriteBuffer writer, bool value) => writer.WriteBoolean(value);

    /// <summary>An integer gets the shortest form for its value, whatever its type is.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteInt64(ref BufferWriterWriteBuffer writer, long value) => writer.WriteInt64(value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteUInt64(ref BufferWriterWriteBuffer writer, ulong value) => writer.WriteUInt64(value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteSingle(ref BufferWriterWriteBuffer writer, float value) => writer.WriteSingle(value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteDouble(ref BufferWriterWriteBuffer writer, double value) => writer.WriteDouble(value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteString(ref BufferWriterWriteBuffer writer, string? value) => writer.WriteString(value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteBytes(ref BufferWriterWriteBuffer writer, byte[]? value)
    {
        if (value is null)
        {
            writer.WriteNil();
        }
        else
        {
            writer.WriteBinary(value);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteArrayHeader(ref BufferWriterWriteBuffer writer, int count) => writer.WriteArrayHeader(count);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteMapHeader(ref BufferWriterWriteBuffer writer, int count) => writer.WriteMapHeader(count);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryReadNil(ref ReadOnlySpanReadBuffer reader) => reader.TryReadNil();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool ReadBoolean(ref ReadOnlySpanReadBuffer reader) => reader.ReadBoolean();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static long ReadInt64(ref ReadOnlySpanReadBuffer reader) => reader.ReadInt64();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static ulong ReadUInt64(ref ReadOnlySpanReadBuffer reader) => reader.ReadUInt64();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static float ReadSingle(ref ReadOnlySpanReadBuffer reader) => reader.ReadSingle();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static double ReadDouble(ref ReadOnlySpanReadBuffer reader) => reader.ReadDouble();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static string? ReadString(ref ReadOnlySpanReadBuffer reader) => reader.ReadString();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static byte[]? ReadBytes(ref ReadOnlySpanReadBuffer reader) => reader.TryReadNil() ? null : reader.ReadBinary();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int ReadArrayHeader(ref ReadOnlySpanReadBuffer reader) => reader.ReadArrayHeader();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int ReadMapHeader(ref ReadOnlySpanReadBuffer reader) => reader.ReadMapHeader();

    /// <summary>Returns the number of fields of a record.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int ReadRecordHeader(ref ReadOnlySpanReadBuffer reader, int depth) =>
        depth < MaxDepth ? reader.ReadArrayHeader() : throw new MessagePackSerializationException($"over {MaxDepth} records are nested");

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void Skip(ref ReadOnlySpanReadBuffer reader) => reader.Skip();
}
