using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>
/// A standard stream, which is written on the calling thread. The streams of .NET start the thread pool and a thread for signals with the
/// first line of output, edit the lines of a terminal, and leave the offset of a file unchanged for the next program that reads it.
/// </summary>
internal sealed class DescriptorStream(int descriptor) : SequentialStream
{
    /// <summary>128 + SIGPIPE, as shells report it.</summary>
    private const int ClosedPipe = 141;

    public override bool CanRead => descriptor == 0;
    public override bool CanWrite => !CanRead;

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

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count)
    {
        int read;
        while ((read = FileDescriptors.Read(descriptor, buffer.AsSpan(offset, count))) < 0)
        {
            if (read is not (-LinuxError.Interrupted or -LinuxError.Again))
            {
                throw LinuxError.Of("read /dev/stdin", -read);
            }

            FileDescriptors.WaitUntilReadable(descriptor, Timeout.Infinite);
        }

        return read;
    }
}
