using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Swarm.Proxy.Forwarding;

/// <summary>Reads the path and query of a request as they are sent on.</summary>
internal static class RequestTarget
{
    /// <summary>
    /// Returns the client's own bytes, because decoding and encoding a path does not restore it. Where the path chooses the site, dot
    /// segments are resolved, so that the task sees the path that was routed. Returns <c>null</c> if the target is invalid.
    /// </summary>
    internal static string? Of(HttpContext context, Route route, bool removesPrefix)
    {
        var raw = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (raw.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            return null;
        }

        var target = raw is "*" or ['/', ..] ? raw : WithoutHost(raw);
        if (route.HasWholeHost || target == "*")
        {
            return target;
        }

        var query = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? mark : target.Length;
        var segments = Resolve(target[1..query].Split('/'));
        var prefix = route.Address.Prefix.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (!segments.Take(prefix.Length).Select(Uri.UnescapeDataString).SequenceEqual(prefix))
        {
            return null;
        }

        return $"/{string.Join('/', segments.Skip(removesPrefix ? prefix.Length : 0))}{target[query..]}";
    }

    /// <summary>A client may send a whole URL (RFC 9112, section 3.2.2).</summary>
    private static string WithoutHost(string url)
    {
        var end = url.IndexOfAny(['/', '?'], url.IndexOf("//", StringComparison.Ordinal) + 2);
        var rest = end < 0 ? "" : url[end..];
        return rest.StartsWith('/') ? rest : "/" + rest;
    }

    /// <summary>Removes dot segments (RFC 3986, section 5.2.4), also percent-encoded ones.</summary>
    private static List<string> Resolve(string[] segments)
    {
        List<string> kept = [];
        foreach (var (index, segment) in segments.Index())
        {
            var decoded = Uri.UnescapeDataString(segment);
            if (decoded == ".." && kept.Count > 0)
            {
                kept.RemoveAt(kept.Count - 1);
            }

            if (decoded is not ("." or ".."))
            {
                kept.Add(segment);
            }
            else if (index == segments.Length - 1)
            {
                kept.Add("");
            }
        }

        return kept;
    }
}
