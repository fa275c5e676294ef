using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>
/// Writes to a standard stream on the calling thread. The streams of .NET start the thread pool and a thread for signals
/// with the first line of output.
/// </summary>
internal sealed class OutputStream(int descriptor) : Stream
{
    /// <summary>128 + SIGPIPE, as shells report it.</summary>
    private const int ClosedPipe = 141;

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
        while (buffer.Length > 0)
        {
            var written = FileDescriptors.Write(descriptor, buffer);
            switch (written)
            {
                case >= 0:
                    buffer = buffer[written..];
                    break;
                case -LinuxError.Interrupted:
                    break;
                case -LinuxError.Again:
                    FileDescriptors.WaitUntilWritable(descriptor);
                    break;
                case -LinuxError.BrokenPipe:
                    // SIGPIPE would end any other program here, such as docker logs -f | head. .NET ignores the signal.
                    Environment.Exit(ClosedPipe);
                    break;
                default:
                    throw LinuxError.Of(descriptor == 1 ? "write /dev/stdout" : "write /dev/stderr", -written);
            }
        }
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() { }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
