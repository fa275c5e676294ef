using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Swarm.Engine.Containers;
using Swarm.Engine.Files;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tasks;

/// <summary>Serves `cp` for a task of this node. Archives are read and written by blocking code, so they pass through a pipe.</summary>
/// <param name="find">Returns the container of a task.</param>
internal sealed class TaskArchive(ContainerEngine engine, Func<string, Container> find)
{
    private const int ChunkSize = 64 * 1024;

    internal async IAsyncEnumerable<ArchiveOutput> ServeAsync(
        IAsyncEnumerable<ArchiveInput> input,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await using var inputs = input.GetAsyncEnumerator(cancellation);
        if (!await inputs.MoveNextAsync() || inputs.Current.Request is not { } request)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, "the first message of a copy must be its request");
        }

        // The caller waits only a short time for the first message.
        yield return new ArchiveOutput();
        await using var outputs = CopyAsync(request, inputs, cancellation).GetAsyncEnumerator(cancellation);
        while (await NextAsync(outputs) is { } output)
        {
            yield return output;
        }
    }

    private static async Task<ArchiveOutput?> NextAsync(IAsyncEnumerator<ArchiveOutput> outputs)
    {
        try
        {
            var hasMore = await outputs.MoveNextAsync();
            return hasMore ? outputs.Current : null;
        }
        catch (Exception e) when (e is EngineException or IOException or InvalidDataException)
        {
            return new() { ErrorStatus = (e as EngineException)?.Status ?? 500, Error = DiskFull.Text(e) };
        }
    }

    private async IAsyncEnumerable<ArchiveOutput> CopyAsync(
        ArchiveRequest request,
        IAsyncEnumerator<ArchiveInput> inputs,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var container = find(request.TaskId);
        ContainerFiles.CheckPath(request.Path);
        using var files = await engine.Files.OpenAsync(container, container.Record.Name.TrimStart('/'));
        if (request.Action == ArchiveAction.Write)
        {
            await ExtractAsync(files, request, inputs, cancellation);
            engine.Publish(container, "extract-to-dir");
            yield break;
        }

        yield return new() { Stat = JsonSerializer.SerializeToUtf8Bytes(files.Stat(request.Path), EngineJson.Default.PathStat) };
        if (request.Action == ArchiveAction.Read)
        {
            await foreach (var bytes in PackAsync(files, request.Path, cancellation))
            {
                yield return new() { Bytes = bytes };
            }

            engine.Publish(container, "archive-path");
        }
    }

    private static async IAsyncEnumerable<byte[]> PackAsync(
        ContainerFiles files,
        string path,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var pipe = new Pipe();
        var packing = Task.Run(Pack, CancellationToken.None);
        try
        {
            var (tar, buffer) = (pipe.Reader.AsStream(), new byte[ChunkSize]);
            while (await tar.ReadAtLeastAsync(buffer, ChunkSize, throwOnEndOfStream: false, cancellation) is > 0 and var count)
            {
                yield return buffer[..count];
            }

            await packing;
        }
        finally
        {
            // Without an error, the writer would pack the rest for nobody.
            await pipe.Reader.CompleteAsync(new IOException("the client has disconnected"));
            await packing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        void Pack()
        {
            using var output = pipe.Writer.AsStream();
            files.WriteArchive(path, output);
        }
    }

    private static async Task ExtractAsync(
        ContainerFiles files,
        ArchiveRequest request,
        IAsyncEnumerator<ArchiveInput> inputs,
        CancellationToken cancellation
    )
    {
        var pipe = new Pipe();
        var extracting = Task.Run(Extract, CancellationToken.None);
        try
        {
            while (!extracting.IsFaulted && await inputs.MoveNextAsync())
            {
                await pipe.Writer.WriteAsync(inputs.Current.Bytes, cancellation);
            }
        }
        finally
        {
            await pipe.Writer.CompleteAsync();
            await extracting;
        }

        void Extract()
        {
            using var tar = pipe.Reader.AsStream();
            files.Extract(request.Path, tar, request.KeepsKinds, request.AsUser);
        }
    }
}
