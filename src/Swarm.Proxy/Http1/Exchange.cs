using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Swarm.Proxy.Backends;

namespace Swarm.Proxy.Http1;

/// <summary>One request and its response on a connection to a task. Both bodies flow at the same time.</summary>
internal sealed class Exchange(TaskRequest request, TaskConnection task, TimeProvider time)
{
    private readonly ResponseReader _reader = new(task);
    private Upload? _upload;

    internal bool HasClientFailed => _upload is { HasClientFailed: true };

    /// <returns>Whether the connection can take another request.</returns>
    internal async ValueTask<bool> RunAsync(ReadOnlyMemory<byte> requestHead)
    {
        var isSent = await task.TryWriteAsync(requestHead);
        _upload = request.HasBody ? new Upload(request, task, time) : null;
        try
        {
            // Kestrel cannot send informational responses, except for 100.
            ResponseHead head;
            while ((head = await _reader.ReadHeadAsync()).Status is < 200 and not StatusCodes.Status101SwitchingProtocols)
            {
                if (head.Status == StatusCodes.Status100Continue)
                {
                    _upload?.Invite();
                }
            }

            head.CopyTo(request);
            if (head.Status == StatusCodes.Status101SwitchingProtocols)
            {
                await SwitchAsync();
                return false;
            }

            return await RespondAsync(head) && isSent && task.Buffered.IsEmpty;
        }
        finally
        {
            await (_upload?.StopAsync() ?? Task.CompletedTask);
        }
    }

    private async Task SwitchAsync()
    {
        if (request.Upgrade is null || (_upload is not null && !await IsUploadedAsync(_upload)))
        {
            throw new InvalidDataException("it switched protocols without a complete request to do so");
        }

        await Tunnel.RunAsync(request, task, time);
    }

    private async ValueTask<bool> RespondAsync(ResponseHead head)
    {
        var (method, response) = (request.Context.Request.Method, request.Context.Response);
        if (method == "CONNECT" && head.Status < 300)
        {
            throw new InvalidDataException($"it answered a WebSocket with status {head.Status}");
        }

        // The rest of a refused upload is not sent (RFC 9112, section 9.5).
        var isRefused = head.Status >= 300 && _upload is { IsReceived: false };
        if (isRefused && !request.IsHttp2)
        {
            response.Headers.Connection = "close";
        }

        var hasBody = head.AllowsBody && method != "HEAD";
        if (hasBody && head.IsChunked)
        {
            await CopyChunksAsync(response);
        }
        else if (hasBody && head.Length != 0)
        {
            await CopyBodyAsync(head, response);
        }

        if (_upload is { Sent.IsCompleted: false })
        {
            await response.CompleteAsync();
        }

        var isUploaded = _upload is null || (!isRefused && await IsUploadedAsync(_upload));
        return isUploaded && head.KeepsConnection && (!hasBody || head.IsChunked || head.Length is not null);
    }

    private Task<bool> IsUploadedAsync(Upload upload) => upload.Sent.WaitAsync(task.Closed);

    private async ValueTask CopyBodyAsync(ResponseHead head, HttpResponse response)
    {
        try
        {
            await response.StartAsync();
            await _reader.CopyAsync(response.BodyWriter, head.Length);
            await response.BodyWriter.FlushAsync(task.Closed);
        }
        catch (IOException)
            when (head is { Length: null, Status: >= 300 }
                && request.HasBody
                && task.Failure is SocketException { SocketErrorCode: SocketError.ConnectionReset }
            )
        {
            // A task that refuses an upload closes with unread bytes, so its kernel ends the answer with a reset.
        }
    }

    /// <summary>Over HTTP/1.1, Kestrel's own chunks cannot have trailers. Setting the header turns its framing off.</summary>
    private async ValueTask CopyChunksAsync(HttpResponse response)
    {
        var (isFramed, client) = (HttpProtocol.IsHttp11(request.Context.Request.Protocol), response.BodyWriter);
        if (isFramed)
        {
            response.Headers.TransferEncoding = "chunked";
        }

        await response.StartAsync();
        var trailers = await _reader.CopyChunksAsync(client, isFramed);
        trailers.RemoveAll(trailer => !Fields.IsCopied(trailer.Name, connection: default));
        if (isFramed)
        {
            client.WriteChunkSize(0);
            trailers.ForEach(trailer => client.WriteField(trailer.Name, trailer.Value));
            client.WriteLine();
        }
        else if (response.SupportsTrailers())
        {
            trailers.ForEach(trailer => response.AppendTrailer(trailer.Name, trailer.Value));
        }

        await client.FlushAsync(task.Closed);
    }
}
