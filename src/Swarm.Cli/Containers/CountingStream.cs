using Swarm.Linux;

namespace Swarm.Cli.Containers;

/// <summary>Counts the bytes that pass. Leaves the inner stream open.</summary>
internal sealed class CountingStream(Stream inner) : SequentialStream
{
    public long Count { get; private set; }

    /// <summary>Called after each read or write with the new <see cref="Count"/>.</summary>
    public Action<long>? OnCount { get; init; }
    public override bool CanRead => inner.CanRead;
    public override bool CanWrite => inner.CanWrite;
    public override long Position
    {
        get => Count;
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Add(inner.Read(buffer, offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Add(await inner.ReadAsync(buffer, cancellationToken));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count)
    {
        inner.Write(buffer, offset, count);
        Add(count);
    }

    public override void Flush() => inner.Flush();

    private int Add(int bytes)
    {
        Count += bytes;
        OnCount?.Invoke(Count);
        return bytes;
    }
}
