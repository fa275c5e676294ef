using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Swarm.Proxy.Http1;
using Swarm.Security.Strangers;

namespace Swarm.Proxy;

/// <summary>
/// Kestrel's settings for a proxy of anybody's application (docs/reference/limits.md). The <see cref="ListenerGuard"/> limits strangers.
/// </summary>
internal static class ServerLimits
{
    /// <summary>A balancer must close a connection first. Cloudflare keeps one for 15 minutes, Google for 10, and Oracle for 5.</summary>
    internal static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(16);

    /// <summary>Time for a client to begin its TLS handshake, to finish it, and to finish the headers of a request.</summary>
    internal static readonly TimeSpan HeadTimeout = TimeSpan.FromMinutes(1);

    internal static void Apply(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.RequestHeaderEncodingSelector = ListenerGuard.CountHeader;
        kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;

        // The host of a whole URL wins (RFC 9112, section 3.2.2). The scheme that a request claims is not used.
        kestrel.AllowHostHeaderOverride = true;
        kestrel.AllowAlternateSchemes = true;

        var limits = kestrel.Limits;
        (limits.KeepAliveTimeout, limits.RequestHeadersTimeout) = (IdleTimeout, HeadTimeout);
        (limits.MaxRequestHeadersTotalSize, limits.MaxRequestHeaderCount) = (Fields.MaxBytes, Fields.MaxCount);

        // The guard cannot see the memory of these two before a request is complete, so they stay near its estimate for a connection.
        limits.MaxRequestLineSize = 32 << 10;
        limits.Http2.MaxRequestHeaderFieldSize = 64 << 10;

        // The task decides how large and how slow a body may be.
        (limits.MaxRequestBodySize, limits.MinRequestBodyDataRate, limits.MinResponseDataRate) = (null, null, null);

        // A few uploads whose tasks do not read must not stall the other requests of their connection.
        limits.Http2.InitialConnectionWindowSize = 8 * limits.Http2.InitialStreamWindowSize;
        limits.Http2.MaxStreamsPerConnection = 250;
    }
}
