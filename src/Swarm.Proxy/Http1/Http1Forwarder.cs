using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Http;
using Swarm.Proxy.Backends;
using Swarm.Proxy.Visitors;

namespace Swarm.Proxy.Http1;

/// <summary>Sends a request to one task over HTTP/1.1 (docs/decisions/0097-the-proxy-speaks-http1-itself.md). Thread-safe.</summary>
internal sealed class Http1Forwarder(TaskDialer dialer, TimeProvider time) : IDisposable
{
    /// <summary>The largest request that a new connection takes without waiting for the task to read.</summary>
    private const int SmallRequest = 32 << 10;

    private readonly IdleConnections _idle = new(time);

    /// <exception cref="OperationCanceledException">The client is gone.</exception>
    internal async ValueTask<TaskFailure?> SendAsync(TaskRequest request, Backend backend)
    {
        var (context, head, route) = (request.Context, request.Head(), request.TaskRoute);
        var isSmall = request.Upgrade is null && (request.HasBody ? context.Request.ContentLength : 0) <= SmallRequest - head.Length;
        var destination = new Destination(backend, route.Port, route.UsesTls ? HostNames.Of(context.Request) : null, isSmall);
        if (_idle.Take(destination) is { } used)
        {
            // The task may have closed the connection at the same moment (RFC 9112, section 9.3.1).
            var failure = await SendAsync(request, head, destination, used, isNew: false);
            var isIdempotent = request.IsRepeatable || (context.Request.Method is "PUT" or "DELETE" && !request.HasBody);
            if (failure is null or { IsNodeSilent: true } or { Cause: TimeoutException } || used.HasAnswered || !isIdempotent)
            {
                return failure;
            }
        }

        NetworkStream stream;
        try
        {
            stream = await dialer.ConnectAsync(backend.Address, route.Port, isSmall, context.RequestAborted);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return new TaskFailure(e, IsDelivered: false);
        }

        return await SendAsync(request, head, destination, new TaskConnection(stream, time), isNew: true);
    }

    public void Dispose() => _idle.Dispose();

    private async ValueTask<TaskFailure?> SendAsync(
        TaskRequest request,
        ReadOnlyMemory<byte> head,
        Destination destination,
        TaskConnection task,
        bool isNew
    )
    {
        var (exchange, gone, isReusable) = (new Exchange(request, task, time), request.Context.RequestAborted, false);
        try
        {
            using var closing = gone.UnsafeRegister(static task => ((TaskConnection)task!).Dispose(), task);
            if (isNew && destination.TlsHost is { } host)
            {
                await task.SecureAsync(host);
            }

            isReusable = await exchange.RunAsync(head);
            return null;
        }
        catch (Exception e)
            when (e is IOException or InvalidDataException or AuthenticationException || task.Closed.IsCancellationRequested)
        {
            gone.ThrowIfCancellationRequested();
            if (exchange.HasClientFailed)
            {
                throw new BadHttpRequestException("the body of the request is incomplete or malformed", e);
            }

            var cause = e is AuthenticationException ? new IOException($"TLS failed: {e.GetBaseException().Message}") : e;
            return new TaskFailure(task.Failure ?? cause, IsDelivered: true);
        }
        finally
        {
            if (isReusable)
            {
                _idle.Add(destination, task);
            }
            else
            {
                task.Dispose();
            }
        }
    }
}
