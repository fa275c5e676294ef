using Google.Protobuf;
using Grpc.Core;
using Swarm.BuildKit.Caches;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Services;
using Swarm.Registry;

namespace Swarm.BuildKit.Client;

/// <summary>Lets the daemon read the caches that the user named as sources, and write those named as targets.</summary>
/// <param name="sources">Paths of folders.</param>
/// <param name="targets">Paths of folders.</param>
internal sealed class ContentService(IReadOnlyList<string> sources, IReadOnlyList<string> targets) : Content.ContentBase
{
    public override Task<BlobInfoResponse> Info(BlobInfoRequest request, ServerCallContext context) =>
        Failures.RunAsync(() =>
        {
            var size = Existing(FolderOf(context, sources.Concat(targets)), request.Digest).Length;
            return Task.FromResult(
                new BlobInfoResponse
                {
                    Info = new BlobInfo { Digest = request.Digest, Size = size },
                }
            );
        });

    public override Task Read(ReadBlobRequest request, IServerStreamWriter<ReadBlobResponse> responseStream, ServerCallContext context) =>
        Failures.RunAsync(async () =>
        {
            await using var file = Existing(FolderOf(context, sources), request.Digest).OpenRead();
            file.Position = Math.Clamp(request.Offset, 0, file.Length);
            var left = request.Size > 0 ? request.Size : long.MaxValue;
            var chunk = new byte[ClientStore.ChunkSize];
            for (int read; (read = await file.ReadAsync(chunk.AsMemory(0, (int)Math.Min(left, chunk.Length)))) > 0; left -= read)
            {
                var response = new ReadBlobResponse { Offset = file.Position - read, Data = ByteString.CopyFrom(chunk, 0, read) };
                await responseStream.WriteAsync(response, context.CancellationToken);
            }

            return true;
        });

    public override Task Write(
        IAsyncStreamReader<WriteBlobRequest> requestStream,
        IServerStreamWriter<WriteBlobResponse> responseStream,
        ServerCallContext context
    ) =>
        Failures.RunAsync(async () =>
        {
            var (folder, cancellation) = (FolderOf(context, targets), context.CancellationToken);
            var first = await NextAsync();
            await folder.AddAsync(Digest.Parse(first.Expected), ReceiveAsync, cancellation);
            await responseStream.WriteAsync(
                new WriteBlobResponse
                {
                    Action = WriteAction.Commit,
                    Offset = first.Total,
                    Total = first.Total,
                    Digest = first.Expected,
                },
                cancellation
            );
            return true;

            async Task ReceiveAsync(Stream file)
            {
                for (var request = first; ; request = await NextAsync())
                {
                    await file.WriteAsync(request.Data.Memory, cancellation);
                    if (request.Action == WriteAction.Commit)
                    {
                        return;
                    }

                    await responseStream.WriteAsync(
                        new WriteBlobResponse { Action = request.Action, Offset = file.Position },
                        cancellation
                    );
                }
            }

            async Task<WriteBlobRequest> NextAsync() =>
                await requestStream.MoveNext(cancellation)
                    ? requestStream.Current
                    : throw new IOException("the daemon ended an upload early");
        });

    private static LayoutFolder FolderOf(ServerCallContext context, IEnumerable<string> offered)
    {
        var id = context.RequestHeaders.GetValue(ClientStore.IdHeader);
        return offered.FirstOrDefault(path => ClientStore.IdOfCache(path) == id) is { } folder
            ? new LayoutFolder(folder)
            : throw new RpcException(new Status(StatusCode.PermissionDenied, $"the client does not offer the folder {id} for this"));
    }

    private static FileInfo Existing(LayoutFolder folder, string digest) =>
        new FileInfo(folder.PathOf(Digest.Parse(digest))) is { Exists: true } file
            ? file
            : throw new RpcException(new Status(StatusCode.NotFound, $"content {digest}: not found"));
}
