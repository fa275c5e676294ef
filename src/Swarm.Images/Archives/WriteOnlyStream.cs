namespace Swarm.Images.Archives;

/// <summary>Passes each write to a function, and keeps nothing.</summary>
public sealed class WriteOnlyStream(Action<ReadOnlySpan<byte>> write) : ReadOnlyStream
{
    public override bool CanRead => false;
    public override bool CanWrite => true;

    public override int Read(Span<byte> buffer) => throw new NotSupportedException();

    public override void Write(ReadOnlySpan<byte> buffer) => write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => write(buffer.AsSpan(offset, count));
}
