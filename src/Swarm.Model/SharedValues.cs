using MessagePack;
using SerializerFoundation;

namespace Swarm.Model;

/// <summary>
/// Caches the values most recently read into [Shared] properties, keyed by their bytes. The cache has a fixed size, and
/// new values replace old ones. Thread-safe: values are immutable, and entries are replaced atomically.
/// </summary>
internal static class SharedValues<T>
    where T : class
{
    /// <summary>Number of cached values; a power of two.</summary>
    private const int Capacity = 4096;

    /// <summary>Maximum size in bytes of a cached value. This keeps the cache below 16 MiB.</summary>
    private const int MaxBytes = 4096;

    private static readonly Entry?[] Entries = new Entry?[Capacity];

    /// <summary>The last value read, which is usually also the next one read and written.</summary>
    private static Entry? _last;

    /// <summary>Reads the next value, from the cache if possible.</summary>
    internal static T? Read(ref ReadOnlySpanReadBuffer reader, IRecordFormatter<T?> formatter, int depth)
    {
        // No serialized value is a prefix of another one.
        var unread = reader.GetUnreadSpan();
        if (Volatile.Read(ref _last) is { } again && unread.StartsWith(again.Bytes))
        {
            reader.Advance(again.Bytes.Length);
            return again.Value;
        }

        var ahead = new ReadOnlySpanReadBuffer(unread);
        ahead.Skip();
        var span = unread[..(int)ahead.BytesConsumed];
        if (span.Length > MaxBytes)
        {
            return formatter.Read(ref reader, depth);
        }

        var hash = new HashCode();
        hash.AddBytes(span);
        ref var entry = ref Entries[hash.ToHashCode() & (Capacity - 1)];
        if (Volatile.Read(ref entry) is { } found && span.SequenceEqual(found.Bytes))
        {
            Volatile.Write(ref _last, found);
            reader.Advance(span.Length);
            return found.Value;
        }

        var value = formatter.Read(ref reader, depth);
        if (value is not null)
        {
            var created = new Entry(span.ToArray(), value, typeof(T) != typeof(string) && Codec.SerializesTo(value, span));
            Volatile.Write(ref entry, created);
            Volatile.Write(ref _last, created);
        }

        return value;
    }

    /// <summary>Writes a value. The bytes of the last value read are written without calling the formatter.</summary>
    internal static void Write(ref BufferWriterWriteBuffer writer, T? value, IRecordFormatter<T?> formatter)
    {
        if (value is not null && Volatile.Read(ref _last) is { } again && ReferenceEquals(again.Value, value) && again.IsCanonical)
        {
            writer.WriteRaw(again.Bytes);
            return;
        }

        formatter.Write(ref writer, value);
    }

    /// <param name="IsCanonical">
    /// Whether the formatter yields these bytes. Another version may have serialized the value differently.
    /// </param>
    private sealed record Entry(byte[] Bytes, T Value, bool IsCanonical);
}
