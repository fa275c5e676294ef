using Swarm.Linux;

namespace Swarm.Images.Layers;

/// <summary>Adapts a <see cref="BlobIngest"/> to a stream, for writing a tar archive.</summary>
internal sealed class IngestStream(BlobIngest ingest, DiskReserve reserve, CancellationToken cancellation) : SequentialStream
{
    private bool _onlyZeros = true;

    /// <summary>True if only zeros were written: the end marker of an archive without members.</summary>
    public bool IsEmptyArchive => _onlyZeros;

    /// <summary>Receives the number of bytes of each write.</summary>
    public Action<long>? Written { get; init; }

    public override bool CanRead => false;

    public override bool CanWrite => true;

    public override long Length => ingest.Count;

    public override long Position
    {
        get => ingest.Count;
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        cancellation.ThrowIfCancellationRequested();
        _onlyZeros = _onlyZeros && buffer.IndexOfAnyExcept((byte)0) < 0;
        reserve.Take(buffer.Length);
        ingest.Append(buffer);
        Written?.Invoke(buffer.Length);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
}
