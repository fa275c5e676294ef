using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Swarm.Linux;

namespace Swarm.Api.Http;

/// <summary>
/// Takes a connection over from HTTP and turns it into a raw bidirectional stream (attach, exec, build sessions). Kestrel's
/// own upgrade treats a client that has closed its sending half as disconnected. <c>echo x | docker exec -i</c> does
/// exactly that and then waits for the output.
/// </summary>
public static class Hijack
{
    /// <summary>Raw bytes, as from a terminal.</summary>
    public const string RawStream = "application/vnd.docker.raw-stream";

    /// <summary>Frames of stdout and stderr, each with a header of eight bytes.</summary>
    public const string MultiplexedStream = "application/vnd.docker.multiplexed-stream";

    /// <summary>Older clients only know the raw type, and so do requests without an upgrade.</summary>
    private static readonly ApiVersion FirstWithMultiplexedType = new(1, 42);

    /// <summary>A client on a busy machine may not run for seconds. Only one that does not read at all waits this long.</summary>
    private static readonly TimeSpan HeadTimeout = TimeSpan.FromSeconds(5),
        HeadPoll = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// Responds with 101 UPGRADED if the client asked for an upgrade, otherwise with 200, and runs
    /// <paramref name="session"/> on the connection, which is closed afterwards. The rest of the request body is skipped. A
    /// read returns 0 once the client has closed its sending half; a write to a disconnected client throws <see cref="IOException"/>.
    /// </summary>
    /// <param name="separateHead">
    /// Set this to delay the session's first write until the client has read the response headers, at most for
    /// <see cref="HeadTimeout"/>. Some clients (docker-py) lose output that arrives together with the headers. </param>
    public static async Task HijackAsync(
        this HttpContext context,
        string contentType,
        Func<Stream, CancellationToken, Task> session,
        TimeProvider? separateHead = null
    )
    {
        var connection = context.Features.Get<HijackConnection>()
            ?? throw new InvalidOperationException("UseHijack was not called for this listener");
        await SkipBodyAsync(context);
        await using var stream = connection.Take();
        try
        {
            if (separateHead is not null && connection.PlainSocket is { } socket)
            {
                await SendHeadAsync(socket, Head(context, contentType));
                stream.BeforeWrite = cancellation => WaitUntilReadAsync(socket, separateHead, cancellation);
            }
            else
            {
                await stream.WriteAsync(Head(context, contentType));
            }

            await session(stream, stream.Closed);
            await DiscardInputAsync(connection.PlainSocket);
        }
        finally
        {
            // HTTP must neither wait for another request nor write a response, so the request is aborted.
            context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose();
            context.Abort();
        }
    }

    /// <inheritdoc cref="HijackConnection.HungUp"/>
    public static CancellationToken ClientHungUp(this HttpContext context) => context.Features.Get<HijackConnection>()?.HungUp ?? default;

    /// <summary>
    /// Skips a body of known length. Some clients (dockerode) repeat their options there, and these must not reach the
    /// container. A body of unknown length is the stream itself, except before HTTP/2: dockerode opens a build session
    /// with an empty chunked body.
    /// </summary>
    private static async Task SkipBodyAsync(HttpContext context)
    {
        var headers = context.Request.Headers;
        if (headers.ContentLength > 0 || (headers.Upgrade == "h2c" && headers.TransferEncoding.Count > 0))
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
        }
    }

    /// <summary>Closing a Unix socket with unread input resets it, and the client would take that for a failure of the command.</summary>
    private static async Task DiscardInputAsync(Socket? socket)
    {
        if (socket?.AddressFamily != AddressFamily.Unix)
        {
            return;
        }

        try
        {
            socket.Shutdown(SocketShutdown.Receive);
            while (socket.Available is > 0 and var unread)
            {
                await socket.ReceiveAsync(new byte[unread].AsMemory());
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The client has left.
        }
    }

    /// <exception cref="IOException">The client has disconnected.</exception>
    private static async Task SendHeadAsync(Socket socket, byte[] head)
    {
        try
        {
            for (var sent = 0; sent < head.Length; )
            {
                sent += await socket.SendAsync(head.AsMemory(sent));
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException("the client closed the connection", e);
        }
    }

    /// <summary>The kernel does not signal that the peer has read everything, so this polls.</summary>
    private static async Task WaitUntilReadAsync(Socket socket, TimeProvider time, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (!socket.SafeHandle.IsClosed && LocalSocket.Unread((int)socket.Handle) > 0 && time.GetElapsedTime(start) < HeadTimeout)
        {
            await Task.Delay(HeadPoll, time, cancellation);
        }
    }

    private static byte[] Head(HttpContext context, string contentType)
    {
        var upgrade = context.Request.Headers.Upgrade.ToString();
        contentType = upgrade.Length > 0 && context.ApiVersion() >= FirstWithMultiplexedType ? contentType : RawStream;
        var head =
            upgrade.Length > 0
                ? $"HTTP/1.1 101 UPGRADED\r\nContent-Type: {contentType}\r\nConnection: Upgrade\r\nUpgrade: {upgrade}\r\n"
                : $"HTTP/1.1 200 OK\r\nContent-Type: {contentType}\r\n";
        return Encoding.ASCII.GetBytes($"{head}Api-Version: {ApiVersion.Current}\r\nDocker-Experimental: false\r\nOstype: linux\r\n\r\n");
    }
}
