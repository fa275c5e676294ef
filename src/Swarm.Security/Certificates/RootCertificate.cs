using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Swarm.Security.Tokens;

namespace Swarm.Security.Certificates;

/// <summary>
/// The cluster's certificate authority: either generated (ECDSA P-256, self-signed, valid for 20 years, named swarm-ca)
/// or provided by the user (ECDSA or RSA). With its key it issues node certificates. Without the key, as on workers and
/// with an external CA, it only verifies peers.
/// </summary>
public sealed class RootCertificate : IDisposable
{
    /// <summary>Time by which certificates are backdated, for nodes whose clocks are behind.</summary>
    public static readonly TimeSpan Backdate = TimeSpan.FromHours(1);

    private const int ValidYears = 20;
    private const int SerialBytes = 16;
    private const int NodeIdBytes = 16;
    private const int MinRsaBits = 2048;

    private static readonly Oid ServerUsage = new("1.3.6.1.5.5.7.3.1"); // serverAuth, RFC 5280 4.2.1.12

    private static readonly OidCollection NodeUsages =
    [
        ServerUsage,
        new Oid("1.3.6.1.5.5.7.3.2"), // clientAuth
    ];

    private RootCertificate(X509Certificate2 certificate)
    {
        Certificate = certificate;
        Pem = certificate.ExportCertificatePem() + "\n";
        Digest = "sha256:" + Convert.ToHexStringLower(SHA256.HashData(certificate.RawData));
    }

    public X509Certificate2 Certificate { get; }

    public string Pem { get; }

    /// <summary>SHA-256 of the certificate's DER, as sha256:hex.</summary>
    public string Digest { get; }

    public bool CanIssue => Certificate.HasPrivateKey;

    /// <summary>The subject (DER), which is also the issuer name in the certificates it issued.</summary>
    public byte[] Subject => Certificate.SubjectName.RawData;

    /// <summary>The public key (DER, SubjectPublicKeyInfo).</summary>
    public byte[] PublicKey => Certificate.PublicKey.ExportSubjectPublicKeyInfo();

    public static RootCertificate Create(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName("swarm-ca");
        var request = new CertificateRequest(name.Build(), key, HashAlgorithmName.SHA256);
        AddAuthorityExtensions(request, new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var now = time.GetUtcNow();
        return new RootCertificate(request.CreateSelfSigned(now - Backdate, now.AddYears(ValidYears)));
    }

    /// <summary>
    /// Parses the first certificate of a PEM text and optionally its key (PKCS#8 or the traditional OpenSSL formats).
    /// </summary>
    /// <exception cref="CryptographicException">
    /// The text contains no CA certificate, or the key does not match or is too weak. The message never contains the
    /// key.
    /// </exception>
    public static RootCertificate Parse(string certificatePem, string? keyPem = null)
    {
        X509Certificate2 certificate;
        try
        {
            certificate = string.IsNullOrEmpty(keyPem)
                ? X509Certificate2.CreateFromPem(certificatePem)
                : X509Certificate2.CreateFromPem(certificatePem, keyPem);
        }
        catch (ArgumentException failure)
        {
            throw new CryptographicException("the private key does not match the certificate", failure);
        }

        if (!certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority))
        {
            certificate.Dispose();
            throw new CryptographicException("the certificate is not a CA certificate");
        }

        if (certificate.PublicKey.GetRSAPublicKey() is { KeySize: < MinRsaBits })
        {
            certificate.Dispose();
            throw new CryptographicException($"the CA's RSA key has fewer than {MinRsaBits} bits");
        }

        return new RootCertificate(certificate);
    }

    /// <summary>Exports the key (PKCS#8 PEM) for the cluster record, which only managers store.</summary>
    public string ExportKeyPem()
    {
        using var ecdsa = Certificate.GetECDsaPrivateKey();
        using var rsa = Certificate.GetRSAPrivateKey();
        return ecdsa?.ExportPkcs8PrivateKeyPem()
            ?? rsa?.ExportPkcs8PrivateKeyPem()
            ?? throw new InvalidOperationException("the root's private key is not available");
    }

    /// <summary>
    /// Issues a node certificate (PEM) for a certificate signing request (PKCS#10), whose signature proves that the
    /// node owns the key. Subject and names are taken from <paramref name="identity"/>, never from the request.
    /// </summary>
    /// <param name="storeIndex">Store index at which the decision to issue was made, see <see cref="StoreIndexName"/>; 0 for none.</param>
    /// <exception cref="CryptographicException">
    /// The request is malformed, its signature is invalid, or its key is not ECDSA with at least 256 bits.
    /// </exception>
    public string IssueNodeCertificate(string requestPem, NodeIdentity identity, TimeSpan lifetime, TimeProvider time, long storeIndex = 0)
    {
        using var subjectKey = ReadKey(requestPem);
        var request = new CertificateRequest(identity.ToSubject(), subjectKey, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in NamesOf(identity, storeIndex))
        {
            names.AddDnsName(name);
        }

        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true)
        );
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(NodeUsages, critical: false));
        var now = time.GetUtcNow();
        return Sign(request, now - Backdate, now + lifetime);
    }

    /// <summary>
    /// Issues a certificate for a server that clients outside the cluster use. It does not identify a node.
    /// </summary>
    /// <param name="names">Host names and IP addresses of the server.</param>
    /// <returns>The certificate with its new private key.</returns>
    public X509Certificate2 IssueServerCertificate(string commonName, IEnumerable<string> names, TimeSpan lifetime, TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(commonName);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names)
        {
            if (IPAddress.TryParse(name, out var address))
            {
                alternatives.AddIpAddress(address);
            }
            else
            {
                alternatives.AddDnsName(name);
            }
        }

        request.CertificateExtensions.Add(alternatives.Build());
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true)
        );
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([ServerUsage], critical: false));
        var now = time.GetUtcNow();
        using var certificate = X509Certificate2.CreateFromPem(Sign(request, now - Backdate, now + lifetime));
        return certificate.CopyWithPrivateKey(key);
    }

    /// <summary>
    /// Cross-signs a successor: returns a certificate (PEM) with the successor's name and key, signed by this root.
    /// Nodes that only know this root then trust certificates issued by the successor.
    /// </summary>
    public string CrossSign(RootCertificate successor, TimeProvider time)
    {
        var request = new CertificateRequest(successor.Certificate.SubjectName, successor.Certificate.PublicKey, HashAlgorithmName.SHA256);
        AddAuthorityExtensions(
            request,
            SubjectKeyIdentifierOf(successor.Certificate)
                ?? new X509SubjectKeyIdentifierExtension(successor.Certificate.PublicKey, critical: false)
        );
        return Sign(request, time.GetUtcNow() - Backdate, new DateTimeOffset(successor.Certificate.NotAfter));
    }

    /// <summary>
    /// Creates a certificate signing request (PKCS#10 PEM) for this root's name and key, so that an external CA can
    /// cross-sign it.
    /// </summary>
    public string CreateRequest()
    {
        using var ecdsa = Certificate.GetECDsaPrivateKey();
        using var rsa = Certificate.GetRSAPrivateKey();
        var request = ecdsa is not null
            ? new CertificateRequest(Certificate.SubjectName, ecdsa, HashAlgorithmName.SHA256)
            : new CertificateRequest(
                Certificate.SubjectName,
                rsa ?? throw new InvalidOperationException("the root's private key is not available"),
                HashAlgorithmName.SHA256,
                RSASignaturePadding.Pkcs1
            );
        AddAuthorityExtensions(request, new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request.CreateSigningRequestPem();
    }

    /// <summary>
    /// Returns whether chain building can distinguish the two roots: their names differ, or both have key identifiers
    /// (RFC 5280 4.2.1.2).
    /// </summary>
    public bool IsDistinctFrom(RootCertificate other) =>
        !Subject.AsSpan().SequenceEqual(other.Subject)
        || (SubjectKeyIdentifierOf(Certificate) is not null && SubjectKeyIdentifierOf(other.Certificate) is not null);

    /// <summary>
    /// Returns whether this root signed the certificate directly, without intermediates. Checked at the certificate's
    /// own start time.
    /// </summary>
    public bool HasSigned(X509Certificate2 certificate)
    {
        if (!certificate.IssuerName.RawData.AsSpan().SequenceEqual(Subject))
        {
            return false;
        }

        var start = certificate.NotBefore > Certificate.NotBefore ? certificate.NotBefore : Certificate.NotBefore;
        using var chain = new X509Chain { ChainPolicy = PeerTrust.Policy([this], new DateTimeOffset(start)) };
        return chain.Build(certificate) && chain.ChainElements.Count <= 2;
    }

    /// <summary>
    /// Returns the ID of the requesting node: the first 128 bits of its public key's SHA-256, so that repeated requests
    /// yield the same ID.
    /// </summary>
    /// <inheritdoc cref="IssueNodeCertificate"/>
    public static string NodeIdOf(string requestPem) =>
        Base36.Write(SHA256.HashData(PublicKeyOf(requestPem)).AsSpan(0, NodeIdBytes), Model.Ids.Length);

    /// <summary>Returns the public key of the request (DER, SubjectPublicKeyInfo).</summary>
    /// <inheritdoc cref="IssueNodeCertificate"/>
    public static byte[] PublicKeyOf(string requestPem)
    {
        using var key = ReadKey(requestPem);
        return key.ExportSubjectPublicKeyInfo();
    }

    /// <summary>Returns the DNS names in a node's certificate.</summary>
    public static IEnumerable<string> NamesOf(NodeIdentity identity, long storeIndex) =>
        storeIndex > 0
            ? [identity.NodeId, NodeIdentity.UnitOf(identity.Role), StoreIndexName.Write(storeIndex)]
            : [identity.NodeId, NodeIdentity.UnitOf(identity.Role)];

    public void Dispose() => Certificate.Dispose();

    private static void AddAuthorityExtensions(CertificateRequest request, X509SubjectKeyIdentifierExtension identifier)
    {
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(identifier);
    }

    private static X509SubjectKeyIdentifierExtension? SubjectKeyIdentifierOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault();

    private string Sign(CertificateRequest request, DateTimeOffset start, DateTimeOffset end)
    {
        if (SubjectKeyIdentifierOf(Certificate) is not null)
        {
            request.CertificateExtensions.Add(
                X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                    Certificate,
                    includeKeyIdentifier: true,
                    includeIssuerAndSerial: false
                )
            );
        }

        var serial = RandomNumberGenerator.GetBytes(SerialBytes);
        serial[0] &= 0x7f; // positive, RFC 5280 4.1.2.2
        using var ecdsa = Certificate.GetECDsaPrivateKey();
        using var rsa = Certificate.GetRSAPrivateKey();
        var generator = ecdsa is not null
            ? X509SignatureGenerator.CreateForECDsa(ecdsa)
            : X509SignatureGenerator.CreateForRSA(
                rsa ?? throw new InvalidOperationException("the root's private key is not available"),
                RSASignaturePadding.Pkcs1
            );
        var (notBefore, notAfter) = (new DateTimeOffset(Certificate.NotBefore), new DateTimeOffset(Certificate.NotAfter));
        (start, end) = (start > notBefore ? start : notBefore, end < notAfter ? end : notAfter);
        if (start >= end)
        {
            throw new CryptographicException("the root certificate has expired");
        }

        using var issued = request.Create(Certificate.SubjectName, generator, start, end, serial);
        return issued.ExportCertificatePem() + "\n";
    }

    private static ECDsa ReadKey(string requestPem)
    {
        const int minKeyBits = 256;
        CertificateRequest request;
        try
        {
            request = CertificateRequest.LoadSigningRequestPem(requestPem, HashAlgorithmName.SHA256);
        }
        catch (ArgumentException failure)
        {
            throw new CryptographicException("the certificate request is not PKCS#10 PEM", failure);
        }

        var key = request.PublicKey.GetECDsaPublicKey()
            ?? throw new CryptographicException("the certificate request's key is not an ECDSA key");
        return key.KeySize >= minKeyBits
            ? key
            : throw new CryptographicException($"the certificate request's key has fewer than {minKeyBits} bits");
    }
}
