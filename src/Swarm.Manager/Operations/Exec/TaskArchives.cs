using System.Runtime.CompilerServices;
using Swarm.Manager.Control.Requests;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Exec;

/// <summary>Relays the files of `cp` between a client and the container of a task on any node.</summary>
public sealed class TaskArchives(IObjectStore store, INodeWorkClient client)
{
    private const int ChunkSize = 64 * 1024;

    /// <param name="describe">Receives the path's description as JSON, before any of the archive is written.</param>
    /// <param name="download">Receives the archive. Without it, the path is only described.</param>
    public Task ReadAsync(string task, string path, Action<byte[]> describe, Stream? download, CancellationToken cancellation)
    {
        var action = download is null ? ArchiveAction.Stat : ArchiveAction.Read;
        return CopyAsync(
            new()
            {
                TaskId = task,
                Path = path,
                Action = action,
            },
            download ?? Stream.Null,
            describe,
            cancellation
        );
    }

    public Task WriteAsync(string task, string path, Stream upload, bool keepsKinds, bool asUser, CancellationToken cancellation)
    {
        var request = new ArchiveRequest
        {
            TaskId = task,
            Path = path,
            Action = ArchiveAction.Write,
            KeepsKinds = keepsKinds,
            AsUser = asUser,
        };
        return CopyAsync(request, upload, describe: null, cancellation);
    }

    /// <exception cref="ControlException">The task does not exist, or its node fails or refuses.</exception>
    private async Task CopyAsync(ArchiveRequest request, Stream archive, Action<byte[]>? describe, CancellationToken cancellation)
    {
        var view = await store.ReadAsync(cancellation);
        var task = view.Task(request.TaskId);
        var node = TaskExecs.NodeOf(view, task);
        try
        {
            var input = InputAsync(request with { TaskId = task.Id }, archive, cancellation);
            await foreach (var output in client.ArchiveAsync(TaskExecs.AddressOf(node), node.Id, input, cancellation))
            {
                if (output.ErrorStatus != 0)
                {
                    throw new ControlException(output.ErrorStatus, output.Error);
                }

                if (output.Stat.Length > 0)
                {
                    describe?.Invoke(output.Stat);
                }
                else if (output.Bytes.Length > 0)
                {
                    await archive.WriteAsync(output.Bytes, cancellation);
                }
            }
        }
        catch (RpcFault fault)
        {
            throw new ControlException(409, fault.Message, fault);
        }
    }

    private static async IAsyncEnumerable<ArchiveInput> InputAsync(
        ArchiveRequest request,
        Stream upload,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        yield return new() { Request = request };
        var buffer = new byte[ChunkSize];
        while (request.Action == ArchiveAction.Write && await upload.ReadAsync(buffer, cancellation) is > 0 and var count)
        {
            yield return new() { Bytes = buffer[..count] };
        }
    }
}
