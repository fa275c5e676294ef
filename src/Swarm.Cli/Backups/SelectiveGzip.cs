using System.IO.Compression;

namespace Swarm.Cli.Backups;

/// <summary>
/// Writes gzip, but only stores the large writes that would hardly shrink: zlib is slowest on data that is compressed or encrypted
/// already. Each change between the two begins a member (RFC 1952, section 2.2). It does not own the output.
/// </summary>
internal sealed class SelectiveGzip(Stream output) : Stream
{
    /// <summary>The sample of a write: this many evenly spread pieces of this many bytes.</summary>
    private const int Pieces = 17,
        PieceSize = 256;

    private const int MinSampledSize = 64 * 1024;

    /// <summary>A write is stored if its sample keeps more than this share of its size.</summary>
    private const double MaxRatio = 0.85;

    /// <summary>Level 2 is the fastest that does not inflate data which is already compressed.</summary>
    private static readonly ZLibCompressionOptions Compressing = new() { CompressionLevel = 2 },
        Storing = new() { CompressionLevel = 0 };

    private readonly MemoryStream _sample = new();
    private ZLibCompressionOptions _options = Compressing;
    private GZipStream _member = new(output, Compressing, leaveOpen: true);

    public override bool CanRead => false;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        var options = buffer.Length < MinSampledSize || Shrinks(buffer) ? Compressing : Storing;
        if (options != _options)
        {
            _member.Dispose();
            (_options, _member) = (options, new GZipStream(output, options, leaveOpen: true));
        }

        _member.Write(buffer);
    }

    /// <summary>The base class would hand each write to another thread, and wait for it.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override void Flush() => _member.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _member.Dispose();
        _sample.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>The number of pieces is odd, so that they do not all meet the same place in the pages of a database.</summary>
    private bool Shrinks(ReadOnlySpan<byte> data)
    {
        _sample.SetLength(0);
        using (var deflate = new DeflateStream(_sample, Compressing, leaveOpen: true))
        {
            for (var piece = 0; piece < Pieces; piece++)
            {
                deflate.Write(data.Slice(data.Length / Pieces * piece, PieceSize));
            }
        }

        return _sample.Length <= Pieces * PieceSize * MaxRatio;
    }
}
