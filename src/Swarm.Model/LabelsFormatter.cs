using MessagePack;
using SerializerFoundation;

namespace Swarm.Model;

/// <summary>Reads and writes labels in the same format as the generated formatters.</summary>
internal sealed class LabelsFormatter : IRecordFormatter<ImmutableSortedDictionary<string, string>?>
{
    private static readonly ImmutableSortedDictionary<string, string> None = ImmutableSortedDictionary<string, string>.Empty.WithComparers(
        StringComparer.Ordinal
    );

    public void Write(ref BufferWriterWriteBuffer writer, ImmutableSortedDictionary<string, string>? value)
    {
        writer.WriteMapHeader(value?.Count ?? 0);
        foreach (var (name, text) in value ?? None)
        {
            writer.WriteString(name);
            writer.WriteString(text);
        }
    }

    public ImmutableSortedDictionary<string, string>? Read(ref ReadOnlySpanReadBuffer reader, int depth)
    {
        var count = reader.ReadMapHeader();
        if (count == 0)
        {
            return None;
        }

        var labels = None.ToBuilder();
        for (var i = 0; i < count; i++)
        {
            labels[reader.ReadString()!] = reader.ReadString() ?? "";
        }

        return labels.ToImmutable();
    }
}
