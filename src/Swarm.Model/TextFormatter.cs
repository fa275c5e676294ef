using MessagePack;
using SerializerFoundation;

namespace Swarm.Model;

/// <summary>Lets strings be <see cref="SharedValues{T}"/>.</summary>
internal sealed class TextFormatter : IRecordFormatter<string?>
{
    public void Write(ref BufferWriterWriteBuffer writer, string? value) => writer.WriteString(value);

    public string? Read(ref ReadOnlySpanReadBuffer reader, int depth) => reader.ReadString();
}
