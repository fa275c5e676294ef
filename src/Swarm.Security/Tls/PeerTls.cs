using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Security.Tls;

/// <summary>
/// TLS between nodes: version 1.2 or later, HTTP/2, mutual authentication with certificates of the cluster's root. The
/// options can be reused until this node's own certificate changes, because peer certificates are validated at the time
/// of each handshake. Session resumption is disabled because it would preserve an outdated identity.
/// </summary>
public static class PeerTls
{
    private const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Extended key usages (RFC 5280 4.2.1.12).</summary>
    private const string ServerUsage = "1.3.6.1.5.5.7.3.1",
        ClientUsage = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// Returns the server options. Clients without a certificate pass the handshake so that machines can join, and
    /// clients with an expired one so that they can renew it; each call then checks what it requires. A certificate
    /// that belongs to another cluster or does not chain to a trusted root fails the handshake.
    /// </summary>
    public static SslServerAuthenticationOptions Server(NodeCertificate own, TimeProvider time) =>
        new()
        {
            ServerCertificateContext = own.Context,
            ClientCertificateRequired = true,
            EnabledSslProtocols = Protocols,
            AllowRenegotiation = false,
            AllowTlsResume = false,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            CertificateChainPolicy = PeerTrust.TrustNothing(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                certificate is X509Certificate2 peer
                    ? (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None
                        && Check(own.Trust, peer, chain, ClientUsage, time.GetUtcNow())
                            is X509ChainStatusFlags.NoError
                                or X509ChainStatusFlags.NotTimeValid
                        && NodeIdentity.TryRead(peer, out var identity)
                        && identity.ClusterId == own.Identity.ClusterId
                    : certificate is null && errors == SslPolicyErrors.RemoteCertificateNotAvailable,
        };

    /// <summary>Returns the client options for calling any manager of this node's cluster that was not removed from it.</summary>
    public static SslClientAuthenticationOptions Client(NodeCertificate own, TimeProvider time, Func<string, bool> isRemoved) =>
        Client(own, Accept(own.Trust, time, peer =>
            {
                if (isRemoved(peer.NodeId))
                {
                    throw new AuthenticationException($"it is node {peer.NodeId}, which was removed from this cluster");
                }

                return peer.ClusterId == own.Identity.ClusterId && peer.Role == NodeRole.Manager;
            }));

    /// <summary>Returns the client options for calling one particular node, regardless of its role.</summary>
    public static SslClientAuthenticationOptions ClientOf(string nodeId, NodeCertificate own, TimeProvider time) =>
        Client(own, Accept(own.Trust, time, peer => peer.ClusterId == own.Identity.ClusterId && peer.NodeId == nodeId));

    /// <summary>
    /// Returns the client options of a joining machine, which has no certificate yet. With a root, the peer must be a
    /// manager certified by it. Without a root, nothing is verified: use this only to fetch the root certificate, whose
    /// digest is in the join token.
    /// </summary>
    public static SslClientAuthenticationOptions Joining(RootCertificate? root, TimeProvider time) =>
        Client(
            null,
            root is null
                ? static (_, certificate, _, _) => certificate is not null
                : Accept(TrustRoots.Parse(root.Pem), time, static peer => peer.Role == NodeRole.Manager)
        );

    private static SslClientAuthenticationOptions Client(NodeCertificate? own, RemoteCertificateValidationCallback validate) =>
        new()
        {
            ClientCertificateContext = own?.Context,
            EnabledSslProtocols = Protocols,
            AllowRenegotiation = false,
            AllowTlsResume = false,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            CertificateChainPolicy = PeerTrust.TrustNothing(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = validate,
        };

    /// <summary>
    /// Accepts a trusted certificate whose identity satisfies the condition. The host name is not checked, because the
    /// certificate names the node rather than its address.
    /// </summary>
    private static RemoteCertificateValidationCallback Accept(TrustRoots trust, TimeProvider time, Func<NodeIdentity, bool> isExpected) =>
        (_, certificate, chain, errors) =>
            certificate is X509Certificate2 peer
            && (errors & ~(SslPolicyErrors.RemoteCertificateNameMismatch | SslPolicyErrors.RemoteCertificateChainErrors))
                == SslPolicyErrors.None
            && NodeIdentity.TryRead(peer, out var identity)
            && isExpected(identity)
            && IsTrusted(trust, peer, identity, chain, time.GetUtcNow());

    /// <exception cref="CertificateTimeException">
    /// The certificate has expired, or this node's clock is ahead. The message contains both times.
    /// </exception>
    private static bool IsTrusted(TrustRoots trust, X509Certificate2 peer, NodeIdentity identity, X509Chain? chain, DateTimeOffset now) =>
        Check(trust, peer, chain, ServerUsage, now) switch
        {
            X509ChainStatusFlags.NoError => true,
            X509ChainStatusFlags.NotTimeValid => throw new CertificateTimeException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"certificate of node {identity.NodeId} expired at {peer.NotAfter.ToUniversalTime():u} (current time on "
                        + $"this node: {now:u})"
                )
            ),
            _ => false,
        };

    private static X509ChainStatusFlags Check(
        TrustRoots trust,
        X509Certificate2 peer,
        X509Chain? chain,
        string usage,
        DateTimeOffset now
    ) => PeerTrust.Check(trust, peer, chain?.ChainPolicy.ExtraStore ?? [], usage, now);
}
