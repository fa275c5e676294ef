using System.Net;

namespace Swarm.Registry;

/// <summary>A blob from an offset to its end. It can be sent again, for example after a redirect.</summary>
/// <param name="progress">Receives the offset of the next byte.</param>
internal sealed class BlobContent(Stream blob, long from, RegistryClient client, Action<long>? progress) : UploadContent(client)
{
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        blob.Position = from;
        var buffer = new byte[PartSize];
        for (var left = blob.Length - from; left > 0; )
        {
            var read = await blob.ReadAsync(buffer.AsMemory(0, (int)Math.Min(left, buffer.Length)), cancellationToken);
            if (read == 0)
            {
                throw new InvalidDataException("the blob was truncated during the upload");
            }

            await SendAsync(stream, buffer.AsMemory(0, read), cancellationToken);
            left -= read;
            progress?.Invoke(blob.Length - left);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = blob.Length - from;
        return true;
    }
}
