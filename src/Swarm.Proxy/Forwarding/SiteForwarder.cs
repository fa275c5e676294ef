using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Swarm.Proxy.Backends;
using Yarp.ReverseProxy.Forwarder;

namespace Swarm.Proxy.Forwarding;

/// <summary>Sends a request to a task of its site. If that fails, it tries other tasks as far as repeating the request is safe.</summary>
internal sealed partial class SiteForwarder(
    IHttpForwarder yarp,
    BackendPools pools,
    BackendClients clients,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>How long a request waits for a task, if the site's tasks have changed that recently or a node is silent.</summary>
    internal static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan HoldPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long a request or WebSocket may be silent in both directions.</summary>
    private static readonly TimeSpan ActivityTimeout = TimeSpan.FromHours(1);

    /// <summary>How many tasks may get the same request. A request that crashes its task must not reach all of them.</summary>
    private const int MaxDeliveries = 2;

    /// <summary>The largest body that a new connection takes without waiting for the task to read.</summary>
    private const int SmallBody = 32 << 10;

    private static readonly ForwarderRequestConfig Http1 = ConfigOf(HttpVersion.Version11),
        Http2 = ConfigOf(HttpVersion.Version20);

    /// <returns>False if no task could be reached. The response is then untouched.</returns>
    internal async Task<bool> TryForwardAsync(HttpContext context, Route route, string target)
    {
        var (started, deliveries, isNodeSilent) = (time.GetTimestamp(), 0, false);
        var sticky = route.Site.IsSticky ? context.Request.Cookies[SiteTransformer.CookieOf(route)] : null;
        List<Backend> tried = [];
        if (context.Request.Method is "POST" or "PATCH" && !HasBody(context))
        {
            // .NET repeats any request without content if a reused connection closes before the response.
            context.Request.ContentLength = 0;
        }

        while (pools.Find(route.Site.ServiceId) is { } pool && time.GetElapsedTime(started) < HoldTime)
        {
            if (pool.Take(sticky, isCounted: !IsUpgrade(context), tried) is not { } backend)
            {
                if (!isNodeSilent && pool.SinceChange >= HoldTime)
                {
                    return false;
                }

                await Task.Delay(HoldPause, time, context.RequestAborted);
                tried.Clear();
                continue;
            }

            if (await SendAsync(context, route, target, pool, backend) is not { } failure)
            {
                return true;
            }

            var cause = failure.GetBaseException();
            var isSilent = cause is SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.HostUnreachable };
            var isDelivered = failure is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

            // A task that drops one request is not broken for the others.
            if ((isSilent || !isDelivered) && pool.Avoid(backend))
            {
                LogFailed(backend.TaskId, route.Site.ServiceName, route.Site.Port, cause.Message);
            }

            if (isSilent)
            {
                pools.AvoidNode(backend.NodeId);
            }
            else if (isDelivered && pool.MayLog(backend, LogInterval))
            {
                // The message of an invalid response quotes the task's bytes.
                var reason = failure is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }
                    ? "its answer is not HTTP"
                    : cause.Message;
                LogDropped(backend.TaskId, route.Site.ServiceName, route.Site.Port, reason);
            }

            if (isDelivered && (!IsRepeatable(context) || ++deliveries == MaxDeliveries))
            {
                return true;
            }

            isNodeSilent |= isSilent;
            tried.Add(backend);
            context.Response.Clear();
        }

        return false;
    }

    /// <returns>The failure of the task, if the client has not got any of the response yet. Its status is then 502.</returns>
    private async Task<Exception?> SendAsync(HttpContext context, Route route, string target, BackendPool pool, Backend backend)
    {
        var (isGrpc, isUpgrade) = (IsGrpc(context.Request), IsUpgrade(context));
        var isSmall = isGrpc || (!isUpgrade && (!HasBody(context) || context.Request.ContentLength <= SmallBody));
        try
        {
            var error = await yarp.SendAsync(
                context,
                $"http://{new IPEndPoint(backend.Address, route.Site.Port)}",
                isSmall ? clients.Small : clients.Streaming,
                isGrpc ? Http2 : Http1,
                new SiteTransformer(route, target, backend)
            );
            return
                error is ForwarderError.Request or ForwarderError.RequestBodyDestination or ForwarderError.ResponseBodyDestination
                && !context.Response.HasStarted
                ? context.GetForwarderErrorFeature()?.Exception
                : null;
        }
        finally
        {
            if (!isUpgrade)
            {
                pool.Release(backend);
            }
        }
    }

    /// <summary>Returns whether the method is safe (RFC 9110, section 9.2.1), and there is no body that was already read.</summary>
    private static bool IsRepeatable(HttpContext context) => context.Request.Method is "GET" or "HEAD" or "OPTIONS" && !HasBody(context);

    private static bool HasBody(HttpContext context) => context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;

    private static bool IsUpgrade(HttpContext context) =>
        context.Features.Get<IHttpExtendedConnectFeature>()?.IsExtendedConnect == true
        || context.Request.Headers.Upgrade is [var protocol] && string.Equals(protocol, "websocket", StringComparison.OrdinalIgnoreCase);

    /// <summary>gRPC needs HTTP/2 to the task. gRPC-Web, whose type is application/grpc-web, does not.</summary>
    private static bool IsGrpc(HttpRequest request) =>
        request.ContentType is { } type && (type == "application/grpc" || type.StartsWith("application/grpc+", StringComparison.Ordinal));

    private static ForwarderRequestConfig ConfigOf(Version version) =>
        new()
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            ActivityTimeout = ActivityTimeout,
        };

    [LoggerMessage(8000, LogLevel.Warning, "The proxy cannot reach task {Task} of service {Service} on port {Port}: {Reason}")]
    private partial void LogFailed(string task, string service, int port, string reason);

    [LoggerMessage(8001, LogLevel.Warning, "Task {Task} of service {Service} did not answer plain HTTP on port {Port}: {Reason}")]
    private partial void LogDropped(string task, string service, int port, string reason);
}
