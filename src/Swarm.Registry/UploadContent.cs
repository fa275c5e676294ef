using System.Net;
using System.Net.Http.Headers;

namespace Swarm.Registry;

/// <summary>The body of an upload. The time limit applies to each part that is sent, not to the whole body.</summary>
internal abstract class UploadContent : HttpContent
{
    /// <summary>Bytes that must be sent within the time limit.</summary>
    protected const int PartSize = 128 * 1024;

    private readonly TimeSpan _limit;
    private readonly CancellationTokenSource _stall;

    protected UploadContent(RegistryClient client)
    {
        _limit = client.Options.UploadTimeout;
        _stall = new CancellationTokenSource(_limit, client.Time);
        Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
    }

    /// <summary>
    /// Cancelled if the registry does not accept the next part in time, or does not respond in time after the last one.
    /// </summary>
    public CancellationToken Stalled => _stall.Token;

    protected async ValueTask SendAsync(Stream stream, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        for (var at = 0; at < bytes.Length; at += PartSize)
        {
            await stream.WriteAsync(bytes.Slice(at, Math.Min(PartSize, bytes.Length - at)), cancellation);
            _stall.CancelAfter(_limit);
        }
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected abstract override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stall.Dispose();
        }

        base.Dispose(disposing);
    }
}
