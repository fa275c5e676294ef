using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Swarm.Model;

namespace Swarm.RegistryServer.Content;

/// <summary>
/// Sends a blob to one client from the file into which it is being downloaded, so a slow client delays no other. The last byte waits
/// until the blob is verified and recorded.
/// </summary>
internal sealed class ArrivingBlob(string path, long size)
{
    private const int BufferSize = 128 << 10;

    private readonly WakeUp _grown = new();
    private long _arrived;

    /// <summary>Takes the number of bytes that the file has, on any thread.</summary>
    internal void Report(long bytes)
    {
        Volatile.Write(ref _arrived, bytes);
        _grown.Set();
    }

    /// <returns>False if nothing was sent: the download has ended first, or the client wants a part other than the end.</returns>
    internal async Task<bool> TrySendAsync(HttpContext context, Task download)
    {
        var (response, gone) = (context.Response, context.RequestAborted);
        await WaitAsync(download, gone);
        await using var file = download.IsCompleted ? null : TryOpen();
        if (file is null || StartOf(context.Request) is not { } start)
        {
            await download;
            return false;
        }

        (response.ContentType, response.ContentLength, response.Headers.AcceptRanges) = ("application/octet-stream", size - start, "bytes");
        if (start > 0)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = new ContentRangeHeaderValue(start, size - 1, size).ToString();
        }

        await response.BodyWriter.FlushAsync(gone);
        file.Position = start;
        while (!download.IsCompleted)
        {
            await CopyAsync(file, Math.Min(Volatile.Read(ref _arrived), size - 1), context);
            await WaitAsync(download, gone);
        }

        await download;
        await CopyAsync(file, size, context);
        return true;
    }

    /// <summary>The file is shorter than reported if its download had to begin again.</summary>
    private static async Task CopyAsync(FileStream file, long end, HttpContext context)
    {
        var writer = context.Response.BodyWriter;
        for (var count = 1; count > 0 && file.Position < end; )
        {
            var buffer = writer.GetMemory(BufferSize)[..(int)Math.Min(BufferSize, end - file.Position)];
            writer.Advance(count = await file.ReadAsync(buffer, context.RequestAborted));
            await writer.FlushAsync(context.RequestAborted);
        }
    }

    private async Task WaitAsync(Task download, CancellationToken cancellation) =>
        await await Task.WhenAny(download, _grown.WaitAndResetAsync(cancellation));

    private long? StartOf(HttpRequest request) =>
        request.GetTypedHeaders().Range?.Ranges.ToList() switch
        {
            null => 0,
            [{ From: { } first, To: null }] when first < size => first,
            _ => null,
        };

    private FileStream? TryOpen()
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        }
        catch (FileNotFoundException)
        {
            // The download has just ended, and renamed the file.
            return null;
        }
    }
}
