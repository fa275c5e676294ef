using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Security.Tests;

/// <summary>
/// Tests which certificates are trusted during a root rotation, when the old root has cross-signed the new one.
/// </summary>
public sealed class RootRotationTrustTests : IDisposable
{
    private static readonly NodeIdentity Worker = new("node1", NodeRole.Worker, "cluster1");
    private readonly TestFolder _disk = new();
    private readonly RootCertificate _old = RootCertificate.Create(TimeProvider.System);
    private readonly RootCertificate _new = RootCertificate.Create(TimeProvider.System);
    private readonly string _crossSigned;

    public RootRotationTrustTests() => _crossSigned = _old.CrossSign(_new, TimeProvider.System);

    public void Dispose()
    {
        _disk.Dispose();
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public void A_cross_signed_certificate_is_trusted_by_nodes_with_either_root()
    {
        foreach (var trust in new[] { _old.Pem, _new.Pem, _old.Pem + _new.Pem })
        {
            Assert.Equal(Worker, Install(_new, _crossSigned, trust).Identity);
        }
    }

    [Fact]
    public void Without_the_cross_signature_nodes_need_the_new_root()
    {
        Assert.Throws<CryptographicException>(() => Install(_new, "", _old.Pem));
        Assert.Equal(Worker, Install(_new, "", _new.Pem).Identity);
    }

    [Fact]
    public void A_certificate_of_the_old_root_is_not_trusted_by_nodes_with_only_the_new_one() =>
        Assert.Throws<CryptographicException>(() => Install(_old, "", _new.Pem));

    [Fact]
    public void The_issuer_is_the_root_that_signed_the_certificate_directly()
    {
        Assert.Equal(_new.Digest, Install(_new, _crossSigned, _old.Pem + _new.Pem).Current.Issuer!.Digest);
        Assert.Equal(_old.Digest, Install(_old, "", _old.Pem + _new.Pem).Current.Issuer!.Digest);
        Assert.Null(Install(_new, _crossSigned, _old.Pem).Current.Issuer);
    }

    [Fact]
    public void Changing_the_trusted_roots_is_durable_and_raises_an_event()
    {
        var credentials = Install(_new, _crossSigned, _old.Pem);
        NodeCertificate? reported = null;
        credentials.Replaced += changed => reported = changed;
        Assert.True(credentials.TryTrust(_old.Pem + _new.Pem));
        Assert.Equal(2, reported!.Trust.Roots.Length);
        Assert.True(credentials.TryTrust(_new.Pem));
        Assert.Equal(_new.Pem, NodeCredentials.Load(_disk.Folder)!.Current.Trust.Pem);
        Assert.Equal(_new.Pem, reported.Trust.Pem);
    }

    [Fact]
    public void A_node_keeps_the_only_root_to_which_its_certificate_chains()
    {
        var credentials = Install(_old, "", _old.Pem + _new.Pem);
        Assert.False(credentials.TryTrust(_new.Pem));
        Assert.Equal(2, NodeCredentials.Load(_disk.Folder)!.Current.Trust.Roots.Length);
    }

    [Fact]
    public void A_user_provided_root_may_use_RSA_and_lack_key_identifiers()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=brought", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, true));
        using var made = request.CreateSelfSigned(TimeProvider.System.GetUtcNow(), TimeProvider.System.GetUtcNow().AddYears(5));
        using var root = RootCertificate.Parse(made.ExportCertificatePem(), key.ExportRSAPrivateKeyPem());
        Assert.Equal(Worker, Install(root, _old.CrossSign(root, TimeProvider.System), _old.Pem).Identity);
        Assert.Equal(Worker, Install(root, "", root.Pem).Identity);
        Assert.Contains("CERTIFICATE REQUEST", root.CreateRequest(), StringComparison.Ordinal);
        using var again = RootCertificate.Parse(root.Pem, root.ExportKeyPem());
        Assert.Equal(Worker, Install(_new, again.CrossSign(_new, TimeProvider.System), root.Pem).Identity);
    }

    [Fact]
    public void Roots_with_the_same_name_are_distinguished_by_their_key_identifiers()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(_old.Certificate.SubjectName, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, true));
        using var made = request.CreateSelfSigned(TimeProvider.System.GetUtcNow(), TimeProvider.System.GetUtcNow().AddYears(5));
        using var bare = RootCertificate.Parse(made.ExportCertificatePem());
        Assert.True(_new.IsDistinctFrom(_old));
        Assert.False(bare.IsDistinctFrom(_old));
        Assert.False(_old.IsDistinctFrom(bare));
    }

    [Fact]
    public void A_weak_root_and_a_mismatched_key_are_rejected()
    {
        using var key = RSA.Create(1024);
        var request = new CertificateRequest("CN=weak", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, true));
        using var made = request.CreateSelfSigned(TimeProvider.System.GetUtcNow(), TimeProvider.System.GetUtcNow().AddYears(5));
        Assert.Throws<CryptographicException>(() => RootCertificate.Parse(made.ExportCertificatePem()));
        Assert.Throws<CryptographicException>(() => RootCertificate.Parse(_old.Pem, _new.ExportKeyPem()));
    }

    [Fact]
    public void The_certificate_contains_the_store_index()
    {
        using var key = new NodeKey();
        var pem = _old.IssueNodeCertificate(key.CreateRequest(), Worker, TimeSpan.FromDays(1), TimeProvider.System, storeIndex: 4711);
        using var certificate = X509Certificate2.CreateFromPem(pem);
        Assert.Equal(4711, StoreIndexName.Read(certificate));
        Assert.Equal(0, StoreIndexName.Read(_old.Certificate));
    }

    private NodeCredentials Install(RootCertificate root, string intermediates, string trust)
    {
        using var key = new NodeKey();
        return NodeCredentials.Install(
            _disk.Folder,
            key,
            root.IssueNodeCertificate(key.CreateRequest(), Worker, TimeSpan.FromDays(1), TimeProvider.System) + intermediates,
            trust
        );
    }
}
