using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Swarm.Proxy.Visitors;

/// <summary>Returns host names in ASCII and lower case, as labels and certificates have them. .NET decodes those with `xn--`.</summary>
internal static class HostNames
{
    internal static string Of(HttpRequest request) => AuthorityOf(request).Host.ToLowerInvariant();

    internal static HostString AuthorityOf(HttpRequest request) => new(request.Headers.Host.ToString());

    internal static string OfHandshake(string serverName) =>
        (Ascii.IsValid(serverName) ? serverName : new IdnMapping().GetAscii(serverName)).TrimEnd('.').ToLowerInvariant();
}
