using Grpc.Core;
using Swarm.BuildKit.History;
using Swarm.BuildKit.Protocol;

namespace Swarm.BuildKit.Services;

/// <summary>Serves the attachments of the build history, and no other blob of the node.</summary>
internal sealed class AttachmentService(BuildHistory history) : Content.ContentBase
{
    public override Task<BlobInfoResponse> Info(BlobInfoRequest request, ServerCallContext context) =>
        Task.FromResult(
            new BlobInfoResponse
            {
                Info = new BlobInfo { Digest = request.Digest, Size = Required(request.Digest).Length },
            }
        );

    public override Task Read(ReadBlobRequest request, IServerStreamWriter<ReadBlobResponse> responseStream, ServerCallContext context)
    {
        var content = Required(request.Digest);
        var start = (int)Math.Clamp(request.Offset, 0, content.Length);
        var length = (int)Math.Min(content.Length - start, request.Size > 0 ? request.Size : long.MaxValue);
        var data = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(content.Memory.Slice(start, length));
        return responseStream.WriteAsync(new ReadBlobResponse { Offset = start, Data = data }, context.CancellationToken);
    }

    private Google.Protobuf.ByteString Required(string digest) =>
        history.FindAttachment(digest) ?? throw new RpcException(new Status(StatusCode.NotFound, $"content {digest}: not found"));
}
