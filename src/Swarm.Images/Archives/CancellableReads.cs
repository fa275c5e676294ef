namespace Swarm.Images.Archives;

/// <summary>Makes blocking reads of a stream fail with <see cref="OperationCanceledException"/> after cancellation.</summary>
public sealed class CancellableReads(Stream input, CancellationToken cancellation) : ReadOnlyStream
{
    public override int Read(Span<byte> buffer)
    {
        cancellation.ThrowIfCancellationRequested();
        return input.Read(buffer);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            input.Dispose();
        }

        base.Dispose(disposing);
    }
}
