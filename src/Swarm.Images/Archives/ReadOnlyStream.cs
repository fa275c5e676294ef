using Swarm.Linux;

namespace Swarm.Images.Archives;

/// <summary>Base class of forward-only read streams. Subclasses implement reading into a span.</summary>
public abstract class ReadOnlyStream : SequentialStream
{
    public override bool CanRead => true;

    public override bool CanWrite => false;

    public abstract override int Read(Span<byte> buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
}
