using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Swarm.Proxy.Visitors;

/// <summary>
/// Accepts HTTP/2 without TLS (RFC 9113, section 3.3) on the port of HTTP/1. Kestrel chooses between them only by what TLS has
/// negotiated, so a connection that begins as HTTP/2 gets those features. The listener sets the scheme of each request itself.
/// </summary>
internal sealed class PlainHttp2 : ITlsApplicationProtocolFeature
{
    public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    private static ReadOnlySpan<byte> Preface => "PRI * "u8;

    internal static async Task DetectAsync(ConnectionContext connection, CancellationToken cancellation)
    {
        var first = await FirstBytes.PeekAsync(connection.Transport.Input, Preface.Length, cancellation);
        if (Preface.SequenceEqual(first))
        {
            connection.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature());
            connection.Features.Set<ITlsApplicationProtocolFeature>(new PlainHttp2());
        }
    }
}
