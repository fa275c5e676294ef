using System.IO.Pipelines;

namespace Swarm.Images.Archives;

/// <summary>Copies a tree by writing and reading an archive concurrently. Both ends run in this process.</summary>
public static class ArchiveTransfer
{
    /// <summary>Bytes that the writer hands over at a time. Each handover may wake a thread.</summary>
    private const int ChunkSize = 64 * 1024,
        Ahead = 32 * ChunkSize;

    /// <summary>Both ends block, so they wake each other directly. A detour through the thread pool would leave a core idle.</summary>
    private static readonly PipeOptions Options = new(
        readerScheduler: PipeScheduler.Inline,
        writerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: Ahead,
        resumeWriterThreshold: Ahead / 2,
        minimumSegmentSize: ChunkSize,
        useSynchronizationContext: false
    );

    /// <param name="write">Writes the archive. Its exceptions are rethrown to the reader.</param>
    /// <param name="read">Extracts the archive on the caller's thread.</param>
    public static void Run(Action<Stream> write, Action<Stream> read, CancellationToken cancellation)
    {
        var pipe = new Pipe(Options);
        using var cancelled = cancellation.UnsafeRegister(static state => ((PipeReader)state!).CancelPendingRead(), pipe.Reader);
        var writing = Task.Factory.StartNew(
            () =>
            {
                try
                {
                    var output = new BufferedStream(pipe.Writer.AsStream(leaveOpen: true), ChunkSize);
                    write(output);
                    output.Flush();
                    pipe.Writer.Complete();
                }
                catch (Exception e)
                {
                    pipe.Writer.Complete(e);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            using var input = new CancellableReads(pipe.Reader.AsStream(leaveOpen: true), cancellation);
            read(input);
        }
        finally
        {
            pipe.Reader.Complete();
            writing.GetAwaiter().GetResult();
        }
    }
}
