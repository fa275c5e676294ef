using System.Net;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Swarm.Security;
using Swarm.Security.Certificates;

namespace Swarm.Rpc.Hosting;

/// <summary>
/// The peer of a connection, as authenticated by its TLS handshake. The identity is <c>null</c> for machines without a
/// certificate.
/// </summary>
/// <param name="StoreIndex">See <see cref="StoreIndexName"/>.</param>
internal sealed record Caller(NodeIdentity? Identity, DateTimeOffset NotAfter, long StoreIndex, IPAddress? Address)
{
    internal static Caller Of(X509Certificate2? certificate, IPAddress? address) =>
        certificate is not null && NodeIdentity.TryRead(certificate, out var identity)
            ? new Caller(identity, new DateTimeOffset(certificate.NotAfter), StoreIndexName.Read(certificate), address)
            : new Caller(null, default, 0, address);

    internal static Caller Of(ServerCallContext context) => Of(context.GetHttpContext());

    internal static Caller Of(HttpContext context) =>
        context.Features.Get<Caller>() ?? throw new InvalidOperationException("the connection has no caller");
}
