using System.IO.Pipelines;
using System.Net;
using Swarm.Api.Client;
using Swarm.Engine.Volumes.Transfer;

namespace Swarm.Compose.Transport;

/// <summary>The data of one source on its way into its volume.</summary>
/// <param name="Source">As the project spells it.</param>
/// <param name="Omitted">The absolute paths inside it that have volumes of their own.</param>
/// <param name="Replaces">Whether the volume exists, without any data.</param>
internal sealed record DataUpload(string Source, ClientFiles Files, IReadOnlyCollection<string> Omitted, string Volume, bool Replaces)
{
    /// <exception cref="ComposeException">The files cannot be listed.</exception>
    internal TreeUpload Open(CancellationToken cancellation)
    {
        try
        {
            var inner = Omitted.Select(path => Path.GetRelativePath(Files.Full, path));
            return new TreeUpload(Files.Real, Path.GetFileName(Files.Full), inner, cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(e);
        }
    }

    /// <param name="progress">Is told how many bytes have been sent.</param>
    /// <exception cref="ComposeException">The data has not arrived, and the volume is as it was.</exception>
    internal async Task SendAsync(
        EngineClient client,
        TreeUpload tree,
        QueryString options,
        string node,
        Action<long> progress,
        CancellationToken cancellation
    )
    {
        using var content = new TreeContent(tree, progress);
        try
        {
            await client.FillVolumeAsync(Volume, node, options.Add("path", Source).Add("replace", Replaces), content, cancellation);
        }
        catch (Exception) when (content.Unreadable is { } cause)
        {
            throw Unreadable(cause);
        }
        catch (EngineClientException e)
        {
            throw new ComposeException($"cannot send {Source}: {e.Message}");
        }
    }

    private ComposeException Unreadable(Exception cause)
    {
        var isDenied = cause is UnauthorizedAccessException or { HResult: Linux.LinuxError.AccessDenied };
        var advice = isDenied ? ". Deploy it once as a user who can read all of it, such as root" : "";
        return new($"cannot send {Source}: {cause.Message}{advice}");
    }

    private sealed class TreeContent(TreeUpload tree, Action<long> progress) : HttpContent
    {
        /// <summary>The client's own failure, which the request would report as a broken connection.</summary>
        internal Exception? Unreadable { get; private set; }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        /// <summary>One thread reads and hashes the files, while the connection sends what is ready.</summary>
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var pipe = new Pipe(
                new(pauseWriterThreshold: 4 << 20, resumeWriterThreshold: 2 << 20, minimumSegmentSize: TreeBlock.MaxLength)
            );
            var reading = Task.Run(() => Read(pipe.Writer, ended.Token), CancellationToken.None);
            try
            {
                var (source, buffer, sent) = (pipe.Reader.AsStream(), new byte[TreeBlock.MaxLength], 0L);
                while (await source.ReadAsync(buffer, cancellationToken) is > 0 and var length)
                {
                    await stream.WriteAsync(buffer.AsMemory(0, length), cancellationToken);
                    progress(sent += length);
                }
            }
            finally
            {
                await ended.CancelAsync();
                await pipe.Reader.CompleteAsync();
                await reading;
            }
        }

        private void Read(PipeWriter pipe, CancellationToken cancellation)
        {
            try
            {
                tree.WriteTo(pipe.AsStream(leaveOpen: true), cancellation);
                pipe.Complete();
            }
            catch (Exception e)
            {
                Unreadable = e is IOException or UnauthorizedAccessException ? e : null;
                pipe.Complete(e);
            }
        }
    }
}
