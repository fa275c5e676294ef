using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Security.Certificates;

/// <summary>
/// A certificate of this node with its key, the intermediates that link it to an older root, and the trusted roots.
/// Immutable; replaced as a whole on renewal.
/// </summary>
public sealed class NodeCertificate
{
    /// <summary>
    /// Maximum number of certificates between a node's certificate and a root. During a root rotation there is one.
    /// </summary>
    private const int MaxIntermediates = 4;

    private readonly X509Certificate2Collection _intermediates;

    private NodeCertificate(X509Certificate2 certificate, X509Certificate2Collection intermediates, TrustRoots trust, NodeIdentity identity)
    {
        Certificate = certificate;
        _intermediates = intermediates;
        Trust = trust;
        Identity = identity;
        Issuer = trust.IssuerOf(certificate);
        StoreIndex = StoreIndexName.Read(certificate);
        // Offline: a peer's chain consists of the certificates it sends and a root known to both sides, so there is
        // nothing to download.
        Context = SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
    }

    public NodeIdentity Identity { get; }

    public TrustRoots Trust { get; }

    /// <summary>
    /// The trusted root that signed the certificate, or <c>null</c> if a cross-signed intermediate links it to a root.
    /// </summary>
    public RootCertificate? Issuer { get; }

    /// <summary>
    /// Public key of the issuing root or intermediate (DER, SubjectPublicKeyInfo), or empty if the issuer is unknown.
    /// </summary>
    public byte[] IssuerPublicKey => Issuer?.PublicKey ?? _intermediates.FirstOrDefault()?.PublicKey.ExportSubjectPublicKeyInfo() ?? [];

    /// <inheritdoc cref="StoreIndexName"/>
    public long StoreIndex { get; }

    public X509Certificate2 Certificate { get; }

    public SslStreamCertificateContext Context { get; }

    public DateTimeOffset NotBefore => new(Certificate.NotBefore);

    public DateTimeOffset NotAfter => new(Certificate.NotAfter);

    /// <summary>The certificate and its intermediates as issued.</summary>
    internal string Pem => string.Concat(_intermediates.Prepend(Certificate).Select(one => one.ExportCertificatePem() + "\n"));

    /// <param name="certificatePem">The node's certificate, followed by any intermediates.</param>
    /// <param name="rootPem">The roots to trust.</param>
    /// <exception cref="CryptographicException">
    /// The key does not match, no trusted root issued the certificate, or it does not identify a node.
    /// </exception>
    public static NodeCertificate Create(string certificatePem, string keyPem, string rootPem)
    {
        var trust = TrustRoots.Parse(rootPem);
        var chain = PemCertificates.Read(certificatePem);
        if (chain.Length is 0 or > MaxIntermediates + 1)
        {
            throw new CryptographicException(
                $"expected a certificate and at most {MaxIntermediates} intermediates, but got {chain.Length} certificates"
            );
        }

        X509Certificate2 certificate;
        try
        {
            certificate = X509Certificate2.CreateFromPem(chain[0], keyPem);
        }
        catch (ArgumentException failure)
        {
            throw new CryptographicException("the private key does not match the certificate", failure);
        }

        X509Certificate2Collection intermediates = [.. chain.Skip(1).Select(pem => X509Certificate2.CreateFromPem(pem))];
        if (!PeerTrust.ChainsTo(trust, certificate, intermediates))
        {
            throw new CryptographicException("the node's certificate was not issued by the cluster's root CA");
        }

        return NodeIdentity.TryRead(certificate, out var identity)
            ? new NodeCertificate(certificate, intermediates, trust, identity)
            : throw new CryptographicException("the node's certificate does not name a node, role and cluster");
    }

    public override string ToString() => $"NodeCertificate {{ {Identity}, until {NotAfter:O} }}";

    /// <summary>Exports the key as PKCS#8 DER.</summary>
    internal byte[] ExportKey()
    {
        using var key = Certificate.GetECDsaPrivateKey() ?? throw new InvalidOperationException("the node's certificate has no key");
        return key.ExportPkcs8PrivateKey();
    }
}
