using System.IO.Pipelines;

namespace Swarm.Images.Archives;

/// <summary>
/// Reads ahead in the background while the consumer works: decompressing and hashing a layer takes as long as writing
/// its files. The caller owns the input.
/// </summary>
public sealed class ReadAhead : ReadOnlyStream
{
    private const int ReadSize = 128 * 1024,
        Refill = 8 * ReadSize;
    private readonly Pipe _pipe;
    private readonly Stream _output;
    private readonly Task _reading;

    /// <param name="bytes">How far it reads ahead. More evens out large files, which are slow to read, and small ones.</param>
    public ReadAhead(Stream input, int bytes = 2 * Refill)
    {
        _pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: bytes,
                resumeWriterThreshold: bytes - Refill,
                minimumSegmentSize: ReadSize,
                useSynchronizationContext: false
            )
        );
        _output = _pipe.Reader.AsStream();
        _reading = Task.Run(() => ReadAsync(input));
    }

    /// <summary>Rethrows exceptions of the input.</summary>
    public override int Read(Span<byte> buffer) => _output.Read(buffer);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _output.Dispose();
            _reading.GetAwaiter().GetResult();
        }

        base.Dispose(disposing);
    }

    private async Task ReadAsync(Stream input)
    {
        try
        {
            int count;
            do
            {
                // A decompressor returns a few KiB at a time, and each of these reads would take a buffer of its own.
                count = input.ReadAtLeast(_pipe.Writer.GetSpan(ReadSize), ReadSize, throwOnEndOfStream: false);
                _pipe.Writer.Advance(count);
            } while (count >= ReadSize && !(await _pipe.Writer.FlushAsync()).IsCompleted);
            await _pipe.Writer.CompleteAsync();
        }
        catch (Exception e)
        {
            await _pipe.Writer.CompleteAsync(e);
        }
    }
}
