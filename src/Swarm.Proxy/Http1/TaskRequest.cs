using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Swarm.Security.Strangers;

namespace Swarm.Proxy.Http1;

/// <summary>A client's request as tasks get it.</summary>
/// <param name="target">The path and query for the task.</param>
/// <param name="removedPrefix">What was removed from the path, or empty.</param>
internal sealed class TaskRequest(HttpContext context, string target, string removedPrefix)
{
    private const int UsualHeadSize = 512,
        WebSocketKeySize = 16;

    internal HttpContext Context => context;

    internal string Target => target;

    internal bool HasBody { get; } =
        !IsConnect(context) && context.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;

    internal bool IsHttp2 => HttpProtocol.IsHttp2(context.Request.Protocol);

    /// <summary>The protocols to which the client wants to switch, or <c>null</c>.</summary>
    internal string? Upgrade { get; } = UpgradeOf(context);

    /// <summary>Whether the method is safe (RFC 9110, section 9.2.1), and there is no body that was already read.</summary>
    internal bool IsRepeatable => context.Request.Method is "GET" or "HEAD" or "OPTIONS" && !HasBody;

    /// <summary>Passes on the fields that describe the client.</summary>
    internal void Describe(Action<string, string> add)
    {
        add("X-Forwarded-For", ClientAddress.Text(context.Connection.RemoteIpAddress));
        add("X-Forwarded-Proto", context.Request.Scheme);
        add("X-Forwarded-Host", context.Request.Headers.Host.ToString());
        if (removedPrefix.Length > 0)
        {
            add("X-Forwarded-Prefix", removedPrefix);
        }
    }

    internal ReadOnlyMemory<byte> Head()
    {
        var (head, request) = (new ArrayBufferWriter<byte>(UsualHeadSize), context.Request);
        head.WriteLine(IsConnect(context) ? "GET" : request.Method, " ", target, " HTTP/1.1");
        Copy(request.Headers, head);
        Describe((name, value) => head.WriteField(name, value));
        if (request.Headers.TE.Lists("trailers"))
        {
            head.WriteLine("TE: trailers");
        }

        if (Upgrade is not null)
        {
            head.WriteLine("Connection: Upgrade");
            head.WriteField("Upgrade", Upgrade);
        }

        if (IsConnect(context))
        {
            // A WebSocket over HTTP/2 has no key (RFC 8441, section 5).
            head.WriteField("Sec-WebSocket-Key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(WebSocketKeySize)));
        }
        else if (HasBody && request.ContentLength is null)
        {
            head.WriteLine("Transfer-Encoding: chunked");
        }
        else if (request.ContentLength is not null || (IsHttp2 && request.Method is "POST" or "PUT" or "PATCH"))
        {
            head.WriteField("Content-Length", (HasBody ? request.ContentLength!.Value : 0).ToString(CultureInfo.InvariantCulture));
        }

        head.WriteLine();
        return head.WrittenMemory;
    }

    /// <summary>Writes those of the client's headers or trailers that are for the task.</summary>
    internal void Copy(IHeaderDictionary fields, IBufferWriter<byte> output)
    {
        var connection = context.Request.Headers.Connection;
        foreach (var (name, values) in fields)
        {
            if (Fields.IsCopied(name, connection) && !Fields.IsReserved(name))
            {
                output.WriteField(name, values);
            }
        }
    }

    private static bool IsConnect(HttpContext context) => context.Request.Method == "CONNECT";

    private static string? UpgradeOf(HttpContext context)
    {
        var request = context.Request;
        var offer = IsConnect(context) ? context.Features.Get<IHttpExtendedConnectFeature>()?.Protocol : null;
        if (request.Headers.Connection.Lists("upgrade") && HttpProtocol.IsHttp11(request.Protocol))
        {
            offer = request.Headers.Upgrade;
        }

        // After a switch to another form of HTTP, the client could send any path and any header past the proxy.
        var isRefused =
            string.IsNullOrEmpty(offer)
            || offer.ToUpperInvariant().Split(',', '/', ' ', '\t').Any(name => name is "H2C" or "H2" or "HTTP" or "TLS");
        return isRefused ? null : offer;
    }
}
