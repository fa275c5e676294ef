using System.Runtime.CompilerServices;
using MessagePack;

namespace Swarm.Model;

/// <summary>
/// Calls MessagePack for the generated formatters. The compiler would otherwise inline these calls, which takes up to 2 kB for each field.
/// </summary>
public static class FieldCodec
{
    /// <summary>Most strings of a record are empty, and need no encoder.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteString(ref MessagePackWriter writer, string? value)
    {
        if (value is { Length: 0 })
        {
            writer.WriteStringHeader(0);
        }
        else
        {
            writer.Write(value);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void WriteArrayHeader(ref MessagePackWriter writer, int count) => writer.WriteArrayHeader(count);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static string? ReadString(ref MessagePackReader reader) => reader.ReadString();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int ReadArrayHeader(ref MessagePackReader reader) => reader.ReadArrayHeader();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryReadNil(ref MessagePackReader reader) => reader.TryReadNil();
}
