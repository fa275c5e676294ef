using MessagePack;
using SerializerFoundation;

namespace Swarm.Model;

/// <summary>
/// Fields added by a newer version: the values after the last known key, in their original order, as MessagePack. Never
/// printed, since they may be secret.
/// </summary>
public sealed class UnknownFields : IEquatable<UnknownFields>
{
    private readonly int _count;
    private readonly byte[] _values;

    private UnknownFields(int count, byte[] values)
    {
        _count = count;
        _values = values;
    }

    /// <summary>Returns the number of fields, or 0 for <c>null</c>.</summary>
    public static int CountOf(UnknownFields? fields) => fields?._count ?? 0;

    /// <summary>Reads the next <paramref name="count"/> values without interpreting them.</summary>
    public static UnknownFields Read(ref ReadOnlySpanReadBuffer reader, int count)
    {
        var unread = reader.GetUnreadSpan();
        for (var i = 0; i < count; i++)
        {
            reader.Skip();
        }

        return new UnknownFields(count, unread[..^(int)reader.BytesRemaining].ToArray());
    }

    public void Write(ref BufferWriterWriteBuffer writer) => writer.WriteRaw(_values);

    public bool Equals(UnknownFields? other) =>
        other is not null && _count == other._count && _values.AsSpan().SequenceEqual(other._values);

    public override bool Equals(object? obj) => Equals(obj as UnknownFields);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(_values);
        return hash.ToHashCode();
    }

    public override string ToString() => $"{_count} fields of a newer version";
}
