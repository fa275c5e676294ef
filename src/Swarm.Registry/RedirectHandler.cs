using System.Net;

namespace Swarm.Registry;

/// <summary>
/// Follows redirects. A request that stays in the registry's API keeps its credentials, as in Docker. .NET's own handler always
/// removes them. They are never sent to another host.
/// </summary>
internal sealed class RedirectHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const int MaxRedirects = 5;
    private const string Api = "/v2/";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken);
        for (var count = 0; count < MaxRedirects && Target(request, response) is { } target; count++)
        {
            if (!IsSameApi(request.RequestUri!, target))
            {
                request.Headers.Authorization = null;
            }

            if (BecomesGet(request.Method, response.StatusCode))
            {
                (request.Method, request.Content, request.Headers.ExpectContinue) = (HttpMethod.Get, null, null);
            }

            request.RequestUri = AsSent(target, response.Headers.Location!.OriginalString);
            response.Dispose();
            try
            {
                response = await base.SendAsync(request, cancellationToken);
            }
            finally
            {
                // Other addresses can only be resolved against the normalised one.
                request.RequestUri = target;
            }
        }

        return response;
    }

    /// <summary>.NET normalises escapes such as %7E, which breaks the signature of an address at a CDN.</summary>
    private static Uri AsSent(Uri target, string location)
    {
        var sent = location.Split('/', 4) is [_, "", _, var afterHost] ? "/" + afterHost : location;
        var differsOnlyInEscapes =
            !sent.AsSpan().ContainsAnyExceptInRange('!', '~')
            && Uri.UnescapeDataString(sent) == Uri.UnescapeDataString(target.PathAndQuery);
        var verbatim = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        return differsOnlyInEscapes && sent.StartsWith('/') ? new Uri(target.GetLeftPart(UriPartial.Authority) + sent, verbatim) : target;
    }

    /// <summary>Returns the address to continue at, or <c>null</c> if the response is final or must not be followed.</summary>
    private static Uri? Target(HttpRequestMessage request, HttpResponseMessage response)
    {
        var from = request.RequestUri!;
        return
            response.StatusCode
                is HttpStatusCode.MovedPermanently
                    or HttpStatusCode.Found
                    or HttpStatusCode.SeeOther
                    or HttpStatusCode.TemporaryRedirect
                    or HttpStatusCode.PermanentRedirect
            && Uri.TryCreate(from, response.Headers.Location, out var target)
            && (target.Scheme == Uri.UriSchemeHttps || (target.Scheme == Uri.UriSchemeHttp && from.Scheme == Uri.UriSchemeHttp))
            // The form of a token request contains a refresh token.
            && (request.Content is not FormUrlEncodedContent || IsSameHost(from, target))
            ? target
            : null;
    }

    /// <summary>
    /// Returns whether both addresses are on the same host, and below the same /v2/ if the first one is a registry's. Object
    /// storage on the registry's host refuses requests with two kinds of credentials.
    /// </summary>
    private static bool IsSameApi(Uri from, Uri target)
    {
        var api = from.AbsolutePath.IndexOf(Api, StringComparison.Ordinal);
        return IsSameHost(from, target)
            && (api < 0 || target.AbsolutePath.StartsWith(from.AbsolutePath[..(api + Api.Length)], StringComparison.Ordinal));
    }

    private static bool IsSameHost(Uri from, Uri target) =>
        from.Scheme == target.Scheme && from.Port == target.Port && from.IdnHost.Equals(target.IdnHost, StringComparison.OrdinalIgnoreCase);

    /// <summary>Like browsers and .NET: RFC 9110, section 15.4.</summary>
    private static bool BecomesGet(HttpMethod method, HttpStatusCode status) =>
        status switch
        {
            HttpStatusCode.MovedPermanently or HttpStatusCode.Found => method == HttpMethod.Post,
            HttpStatusCode.SeeOther => method != HttpMethod.Get && method != HttpMethod.Head,
            _ => false,
        };
}
