using SerializerFoundation;

namespace Swarm.Model;

/// <summary>Writes and reads one type as MessagePack. Swarm.Generators implements it for each record.</summary>
public interface IRecordFormatter<T>
{
    void Write(ref BufferWriterWriteBuffer writer, T value);

    /// <param name="depth">The number of records around this one.</param>
    T Read(ref ReadOnlySpanReadBuffer reader, int depth);
}
