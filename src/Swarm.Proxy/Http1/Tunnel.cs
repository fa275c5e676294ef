using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Swarm.Proxy.Backends;
using Swarm.Proxy.Visitors;

namespace Swarm.Proxy.Http1;

/// <summary>Copies bytes in both directions after a task has switched protocols, until the task ends or the client is gone.</summary>
internal static class Tunnel
{
    private static readonly TimeSpan GonePoll = TimeSpan.FromSeconds(1);

    internal static async Task RunAsync(TaskRequest request, TaskConnection task, TimeProvider time)
    {
        var (input, output) = await OpenAsync(request);
        var sending = SendAsync(input, request.Context.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket, task, time);
        try
        {
            await new ResponseReader(task).CopyAsync(output, length: null);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // A reset is a usual end of such protocols, and is passed on as one.
            request.Context.Abort();
        }
        finally
        {
            task.Dispose();
            await sending;
        }
    }

    private static async Task<(PipeReader, PipeWriter)> OpenAsync(TaskRequest request)
    {
        var (features, response) = (request.Context.Features, request.Context.Response);
        if (request.IsHttp2)
        {
            response.StatusCode = StatusCodes.Status200OK;
            response.Headers.Remove("Sec-WebSocket-Accept");
            var stream = await features.GetRequiredFeature<IHttpExtendedConnectFeature>().AcceptAsync();
            return (PipeReader.Create(stream), PipeWriter.Create(stream));
        }

        // Kestrel's own upgrade refuses a request with a body, such as that of `docker exec`.
        features.GetRequiredFeature<HalfClose>().Allow();
        response.Headers.Connection = "Upgrade";
        await response.BodyWriter.FlushAsync();
        var transport = features.GetRequiredFeature<IConnectionTransportFeature>().Transport;
        return (transport.Input, transport.Output);
    }

    private static async Task SendAsync(PipeReader input, Socket client, TaskConnection task, TimeProvider time)
    {
        try
        {
            for (var isOpen = true; isOpen; )
            {
                var read = await input.ReadAsync(task.Closed);
                foreach (var segment in read.Buffer)
                {
                    isOpen &= await task.TryWriteAsync(segment);
                }

                input.AdvanceTo(read.Buffer.End);
                if (isOpen && read.IsCompleted)
                {
                    isOpen = false;
                    await task.EndWritingAsync();
                }
            }

            // Kestrel has no event for a failed write after the client's half-close. It only closes the socket.
            while (!client.SafeHandle.IsClosed)
            {
                await Task.Delay(GonePoll, time, task.Closed);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One end is gone. Closing the task's connection tells the other.
        }

        task.Dispose();
    }
}
