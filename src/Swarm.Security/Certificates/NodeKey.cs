using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Security.Certificates;

/// <summary>A new private key of this node (ECDSA P-256) for which a certificate is to be requested.</summary>
public sealed class NodeKey : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>Creates a certificate signing request (PKCS#10 PEM). The issuer sets the subject.</summary>
    public string CreateRequest() =>
        new CertificateRequest(new X500DistinguishedName("CN=swarm-node"), _key, HashAlgorithmName.SHA256).CreateSigningRequestPem();

    public void Dispose() => _key.Dispose();

    internal string ExportPem() => _key.ExportPkcs8PrivateKeyPem() + "\n";

    /// <summary>Exports the key as PKCS#8 DER.</summary>
    internal byte[] Export() => _key.ExportPkcs8PrivateKey();
}
