using Microsoft.AspNetCore.Http;
using Swarm.Proxy.Backends;
using Swarm.Security.Strangers;
using Yarp.ReverseProxy.Forwarder;

namespace Swarm.Proxy.Forwarding;

/// <summary>Adapts one request for its task, and the response for the client. The Host header stays that of the client.</summary>
/// <param name="target">The path and query for the task.</param>
internal sealed class SiteTransformer(Route route, string target, Backend backend) : HttpTransformer
{
    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private static readonly string[] Needed = ["Host", "Connection", "Upgrade", "TE"];

    internal static string CookieOf(Route route) => "swarm-" + route.Site.ServiceName;

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken
    )
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        proxyRequest.RequestUri = new Uri(destinationPrefix + target, Verbatim);
        var headers = proxyRequest.Headers;
        var forThisHop = httpContext.Request.Headers.GetCommaSeparatedValues("Connection");
        foreach (var (name, _) in headers.NonValidated.Where(header => IsWithheld(header.Key, forThisHop)).ToList())
        {
            headers.Remove(name);
        }

        headers.TryAddWithoutValidation("X-Forwarded-For", ClientAddress.Text(httpContext.Connection.RemoteIpAddress));
        headers.TryAddWithoutValidation("X-Forwarded-Proto", httpContext.Request.Scheme);
        headers.TryAddWithoutValidation("X-Forwarded-Host", httpContext.Request.Headers.Host.ToString());
        if (route.Site.StripsPrefix && route.Address.Prefix.Length > 0)
        {
            headers.TryAddWithoutValidation("X-Forwarded-Prefix", route.Address.Prefix);
        }
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext,
        HttpResponseMessage? proxyResponse,
        CancellationToken cancellationToken
    )
    {
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        if (proxyResponse is not null && route.Site.IsSticky && httpContext.Request.Cookies[CookieOf(route)] != backend.TaskId)
        {
            var options = new CookieOptions
            {
                HttpOnly = true,
                Secure = httpContext.Request.IsHttps,
                SameSite = SameSiteMode.Lax,
            };
            httpContext.Response.Cookies.Append(CookieOf(route), backend.TaskId, options);
        }

        return hasBody;
    }

    /// <summary>
    /// CGI turns the header Proxy into the variable HTTP_PROXY (CVE-2016-5385). The headers that Connection names are not for the task
    /// (RFC 9110, section 7.6.1), except those that the forwarded request needs itself.
    /// </summary>
    private static bool IsWithheld(string header, string[] forThisHop) =>
        DescribesClient(header)
        || header.Equals("Proxy", StringComparison.OrdinalIgnoreCase)
        || (forThisHop.Contains(header, StringComparer.OrdinalIgnoreCase) && !Needed.Contains(header, StringComparer.OrdinalIgnoreCase));

    /// <summary>Returns whether tasks trust a header to come from the proxy. CGI treats `_` and `-` alike.</summary>
    private static bool DescribesClient(string header) =>
        header.Replace('_', '-') is var name
        && (
            name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
            || name.Equals("Forwarded", StringComparison.OrdinalIgnoreCase)
            || name.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase)
        );
}
