using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using Swarm.Model;
using Swarm.Proxy.Access;
using Swarm.Proxy.Http1;
using Swarm.Proxy.Visitors;

namespace Swarm.Proxy.Forwarding;

/// <summary>Answers a request for a site: with a redirect, with the response of a task, or with the page for status 503.</summary>
internal sealed class SiteHandler(
    SiteForwarder forwarder,
    AdmittedRequests admitted,
    ProxyTraffic traffic,
    string nodeId,
    TimeProvider time
)
{
    private const int DefaultHttpPort = 80,
        DefaultHttpsPort = 443;

    /// <summary>Counted for requests whose client left before the response began, as nginx does.</summary>
    private const int ClientClosedRequest = 499;

    private static readonly byte[] DefaultUnavailablePage =
        """
        <!doctype html>
        <meta name="viewport" content="width=device-width">
        <title>Unavailable</title>
        <h1>This site is unavailable</h1>
        <p>Please try again in a moment.</p>

        """u8.ToArray();

    internal async Task RespondAsync(HttpContext context, ProxyConfiguration configuration, RouteTable routes)
    {
        if (routes.Find(HostNames.Of(context.Request), context.Request.Path.Value ?? "") is not { } route)
        {
            var (status, text) = TrustedProxies.IsHealthCheck(context) switch
            {
                true when configuration.IsOutOfFront(nodeId) => (StatusCodes.Status503ServiceUnavailable, "This node is drained.\n"),
                true => (StatusCodes.Status200OK, "The proxy is running.\n"),
                false => (StatusCodes.Status404NotFound, "No site has this address.\n"),
            };
            await SendTextAsync(context, status, text);
            return;
        }

        var started = time.GetTimestamp();
        try
        {
            await RespondAsync(context, configuration, route, routes);
        }
        catch (BadHttpRequestException) when (!context.Response.HasStarted)
        {
            context.Response.Clear();
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
        }
        catch (Exception e) when (e is OperationCanceledException or BadHttpRequestException)
        {
            context.Abort();
        }
        finally
        {
            var isUnanswered = context.RequestAborted.IsCancellationRequested && !context.Response.HasStarted;
            var status = isUnanswered ? ClientClosedRequest : context.Response.StatusCode;
            traffic.Record(route.Site.ServiceId, route.Site.ServiceName, status, time.GetElapsedTime(started));
        }
    }

    private async Task RespondAsync(HttpContext context, ProxyConfiguration configuration, Route route, RouteTable routes)
    {
        var neighbours = routes.PrivateNeighboursOf(route, HostNames.Of(context.Request));
        var needsTls = !route.Address.IsPlain && !context.Request.IsHttps;
        if (route.Gate?.CheckAddress(context) is { } forbidden)
        {
            await RefuseAsync(context, forbidden);
        }
        else if (neighbours.Count > 0 && MayMeanAnother(context.Request.Path.Value ?? "", route, neighbours))
        {
            await RefuseAsync(context, new(StatusCodes.Status400BadRequest, "The path could be taken for that of a private site.\n"));
        }
        else if (!IsSupported(context))
        {
            await SendTextAsync(context, StatusCodes.Status501NotImplemented, "The method or the transfer coding is not supported.\n");
        }
        else if (RequestTarget.Of(context, route, removesPrefix: route.IsRedirect) is not { } target)
        {
            await SendTextAsync(context, StatusCodes.Status400BadRequest, "The path has characters that must be percent-encoded.\n");
        }
        else if (route.IsRedirect)
        {
            var first = route.Site.Addresses[0];
            Redirect(context, configuration, first.IsPlain, first.Host, first.Prefix + target.TrimStart('*'));
        }
        else if (needsTls)
        {
            Redirect(context, configuration, isPlain: false, HostNames.Of(context.Request), target.TrimStart('*'));
        }
        else if (route.Gate is { } gate && await gate.CheckPasswordAsync(context) is { } refusal)
        {
            await RefuseAsync(context, refusal);
        }
        else
        {
            using var watch = admitted.Watch(context, route, routes);

            // A browser also sends the password to other paths of the host.
            if (route.Gate?.Logins is not null || neighbours.Any(other => other.Gate!.Logins?.NamesUser(context.Request) == true))
            {
                context.Request.Headers.Remove(HeaderNames.Authorization);
            }

            await ForwardAsync(context, route, target);
        }
    }

    private async Task ForwardAsync(HttpContext context, Route route, string target)
    {
        if (!await forwarder.TryForwardAsync(RequestOf(context, route, target), route.Site))
        {
            var page = route.Site.UnavailablePage.Length > 0 ? route.Site.UnavailablePage : DefaultUnavailablePage;
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers.CacheControl = "no-store";
            context.Response.ContentType = "text/html; charset=utf-8";
            context.Response.ContentLength = page.Length;
            await context.Response.Body.WriteAsync(page, context.RequestAborted);
        }
    }

    /// <summary>Returns whether a lenient server would find a path below the address of a private neighbour.</summary>
    private static bool MayMeanAnother(string path, Route route, IReadOnlyList<Route> neighbours) =>
        LoosePath.Of(path) is not { } loose
        || neighbours.Any(other =>
            other.Address.Prefix.Length > route.Address.Prefix.Length
            && (other.Address.Host == route.Address.Host || route.Address.IsWildcard)
            && (loose + "/").StartsWith(other.Address.Prefix + "/", StringComparison.OrdinalIgnoreCase)
        );

    private static TaskRequest RequestOf(HttpContext context, Route route, string target)
    {
        var prefix = route.Address.Prefix;
        return new(context, target, prefix, prefix.Length == 0 ? target : RequestTarget.Of(context, route, removesPrefix: true)!);
    }

    /// <summary>A task could find the end of any other request elsewhere than the proxy does.</summary>
    private static bool IsSupported(HttpContext context) =>
        context.Request is var request
        && Fields.IsToken(request.Method)
        && (request.Method == "HEAD" || !request.Method.Is("HEAD"))
        && (!request.Method.Is("CONNECT") || context.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true })
        && (request.Headers.TransferEncoding.Count == 0 || request.Headers.TransferEncoding.ToString().Is("chunked"));

    /// <summary>Status 308 keeps the method and the body of the request.</summary>
    private static void Redirect(HttpContext context, ProxyConfiguration configuration, bool isPlain, string host, string target)
    {
        var (scheme, port, usual) = isPlain
            ? ("http", configuration.HttpPort, DefaultHttpPort)
            : ("https", configuration.HttpsPort, DefaultHttpsPort);

        // A load balancer has ports of its own.
        var isUsual = port == usual || (TrustedProxies.HasForwarded(context) && HostNames.AuthorityOf(context.Request).Port is null);
        context.Response.Redirect($"{scheme}://{host}{(isUsual ? "" : $":{port}")}{target}", permanent: true, preserveMethod: true);
    }

    private static Task RefuseAsync(HttpContext context, Refusal refusal)
    {
        context.Response.Headers.CacheControl = "no-store";
        return SendTextAsync(context, refusal.Status, refusal.Text);
    }

    private static Task SendTextAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync(text, context.RequestAborted);
    }
}
