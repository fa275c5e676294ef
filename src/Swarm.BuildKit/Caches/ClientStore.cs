using Google.Protobuf;
using Grpc.Core;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.Caches;

/// <summary>A folder of blobs on the client, in the form of an OCI layout. The client itself updates its index.json.</summary>
/// <param name="id">The client's name for the folder.</param>
internal sealed class ClientStore(ClientSession client, string id)
{
    /// <summary>Header with the name of the folder.</summary>
    public const string IdHeader = "buildkit-attachable-store-id";

    /// <summary>The name of the folder for the outputs oci and docker.</summary>
    public const string Export = "export";

    /// <summary>Size of the data in one message, in bytes. Clients accept 4 MiB.</summary>
    public const int ChunkSize = 1 << 20;

    private readonly Content.ContentClient _content = new(client.Invoker);
    private readonly Metadata _headers = new() { { IdHeader, id } };

    /// <summary>Returns the client's name for the folder of a cache.</summary>
    public static string IdOfCache(string path) => "local:" + path;

    /// <exception cref="EngineException">400: the client reported an error.</exception>
    public async Task ReadAsync(Digest blob, Action<ReadOnlyMemory<byte>> receive, CancellationToken cancellation)
    {
        try
        {
            using var call = _content.Read(new ReadBlobRequest { Digest = blob.ToString() }, _headers, cancellationToken: cancellation);
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation))
            {
                receive(chunk.Data.Memory);
            }
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    /// <summary>Sends the blobs of an image or an index that the folder lacks.</summary>
    /// <param name="sent">Receives the total number of bytes sent so far.</param>
    /// <exception cref="EngineException">400: the client reported an error.</exception>
    public async Task WriteAsync(ImageExport export, Descriptor root, Action<long> sent, CancellationToken cancellation)
    {
        var total = 0L;
        foreach (var blob in export.BlobsOf(root))
        {
            try
            {
                if (!await HasAsync(blob, cancellation))
                {
                    await using var content = export.Open(blob);
                    await WriteAsync(blob, content, bytes => sent(total += bytes), cancellation);
                }
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists)
            {
                // Another build has written the same blob meanwhile.
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
            {
                throw new EngineException(400, e.Status.Detail, e);
            }
        }
    }

    private async Task<bool> HasAsync(Descriptor blob, CancellationToken cancellation)
    {
        try
        {
            await _content.InfoAsync(new BlobInfoRequest { Digest = blob.Digest }, _headers, cancellationToken: cancellation);
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    private async Task WriteAsync(Descriptor blob, Stream content, Action<int> sent, CancellationToken cancellation)
    {
        // The client locks an upload by its name, and builds that share a folder write the same blobs.
        var upload = Guid.NewGuid().ToString("N");
        var chunk = new byte[Math.Min(ChunkSize, content.Length)];
        using var call = _content.Write(_headers, cancellationToken: cancellation);
        var offset = 0L;
        do
        {
            var length = (int)Math.Min(chunk.Length, content.Length - offset);
            await content.ReadExactlyAsync(chunk.AsMemory(0, length), cancellation);
            var request = new WriteBlobRequest
            {
                Action = offset + length < content.Length ? WriteAction.Write : WriteAction.Commit,
                Ref = upload,
                Total = content.Length,
                Expected = blob.Digest,
                Offset = offset,
                Data = ByteString.CopyFrom(chunk, 0, length),
            };
            await call.RequestStream.WriteAsync(request, cancellation);
            if (!await call.ResponseStream.MoveNext(cancellation))
            {
                throw EngineException.BadRequest($"the client ended the upload of {blob.Digest} early");
            }

            offset += length;
            sent(length);
        } while (offset < content.Length);
    }
}
