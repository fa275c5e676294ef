using System.Security.Cryptography;
using System.Text;
using Swarm.Security.Keys;

namespace Swarm.Security.Certificates;

/// <summary>
/// The key, certificate and trusted roots of this node: stored on disk, and used in their current version by every new
/// TLS handshake. Replaced at run time when the certificate is renewed or the cluster's root changes.
/// </summary>
/// <remarks>
/// Key and certificate are separate files. While they are replaced, the key file contains both the new and the old key,
/// so that after a crash there is a key for either certificate. New roots are added before the certificate is replaced,
/// and old ones removed afterwards, so that after a crash the certificate still chains to a trusted root.
/// </remarks>
public sealed class NodeCredentials
{
    public const string KeyFile = "swarm-node.key";
    public const string CertificateFile = "swarm-node.crt";
    public const string RootFile = "swarm-root-ca.crt";

    private readonly Lock _replacing = new();
    private readonly NodeKeyFile _keys;
    private readonly NodeDirectory _folder;
    private volatile NodeCertificate _current;

    private NodeCredentials(NodeDirectory folder, NodeKeyFile keys, NodeCertificate current)
    {
        _folder = folder;
        _keys = keys;
        _current = current;
    }

    /// <summary>Raised with the new value after <see cref="Current"/> changed.</summary>
    public event Action<NodeCertificate>? Replaced;

    public NodeCertificate Current => _current;

    public NodeIdentity Identity => _current.Identity;

    /// <summary>
    /// Loads the credentials stored by an earlier run, or returns <c>null</c> if this node is not part of a cluster.
    /// </summary>
    /// <param name="nodeLock">
    /// The lock that encrypts the key (<see cref="NodeLock.IsLocked"/> must be false), or <c>null</c> if the key is
    /// stored in plain text.
    /// </param>
    /// <exception cref="CryptographicException">The files are damaged or do not match each other.</exception>
    public static NodeCredentials? Load(NodeDirectory folder, NodeLock? nodeLock = null)
    {
        if (folder.Read(CertificateFile) is not { } certificate)
        {
            return null;
        }

        var keys = new NodeKeyFile(folder, nodeLock);
        var candidates = keys.Read();
        if (candidates.IsEmpty)
        {
            throw new CryptographicException($"{KeyFile} is missing or damaged, or {NodeLock.FileName} is not its lock");
        }

        var root = ReadRoots(folder);
        var certificatePem = Encoding.UTF8.GetString(certificate);
        CryptographicException? mismatch = null;
        foreach (var key in candidates)
        {
            try
            {
                return new NodeCredentials(folder, keys, NodeCertificate.Create(certificatePem, NodeKeyFile.ToPem(key), root));
            }
            catch (CryptographicException failure)
            {
                mismatch = failure;
            }
        }

        throw new CryptographicException($"no key in {KeyFile} matches {CertificateFile}: {mismatch?.Message}", mismatch!);
    }

    /// <summary>Durably stores the first credentials of this node.</summary>
    /// <param name="certificatePem">The certificate and any intermediates.</param>
    /// <param name="rootPem">The roots to trust.</param>
    /// <param name="nodeLock">The lock that encrypts the key, or <c>null</c> to store it in plain text.</param>
    /// <exception cref="CryptographicException">Key, certificate and roots do not match; nothing was written.</exception>
    public static NodeCredentials Install(
        NodeDirectory folder,
        NodeKey key,
        string certificatePem,
        string rootPem,
        NodeLock? nodeLock = null
    )
    {
        var certificate = NodeCertificate.Create(certificatePem, key.ExportPem(), rootPem);
        var credentials = new NodeCredentials(folder, new NodeKeyFile(folder, nodeLock), certificate);
        credentials.Write(key, certificate, certificate.Trust);
        return credentials;
    }

    /// <summary>
    /// Replaces the key, the certificate and optionally the trusted roots, first on disk and then for new handshakes.
    /// </summary>
    /// <param name="rootPem">The new roots, or <c>null</c> to keep the current ones.</param>
    /// <exception cref="CryptographicException">They do not match, or identify another node; nothing was written.</exception>
    public void Replace(NodeKey key, string certificatePem, string? rootPem = null) =>
        Replace(key, certificatePem, rootPem, Identity.ClusterId);

    /// <summary>Also moves the node to the cluster with this id.</summary>
    public void Replace(NodeKey key, string certificatePem, string? rootPem, string clusterId)
    {
        NodeCertificate renewed;
        lock (_replacing)
        {
            renewed = NodeCertificate.Create(certificatePem, key.ExportPem(), rootPem ?? _current.Trust.Pem);
            if (renewed.Identity.NodeId != _current.Identity.NodeId || renewed.Identity.ClusterId != clusterId)
            {
                throw new CryptographicException("the renewed certificate belongs to another node or cluster");
            }

            Write(key, renewed, _current.Trust);
            _current = renewed;
        }

        Replaced?.Invoke(renewed);
    }

    /// <summary>
    /// Replaces the trusted roots. Returns false and changes nothing if the current certificate does not chain to any
    /// of them.
    /// </summary>
    /// <exception cref="CryptographicException">The text contains no root certificates.</exception>
    public bool TryTrust(string rootPem)
    {
        NodeCertificate changed;
        lock (_replacing)
        {
            if (TrustRoots.Parse(rootPem).Pem == _current.Trust.Pem)
            {
                return true;
            }

            try
            {
                changed = NodeCertificate.Create(_current.Pem, NodeKeyFile.ToPem(_current.ExportKey()), rootPem);
            }
            catch (CryptographicException)
            {
                return false;
            }

            WriteRoots(changed.Trust);
            _current = changed;
        }

        Replaced?.Invoke(changed);
        return true;
    }

    /// <summary>Re-encrypts the key under the lock's current key. Durable when it returns.</summary>
    public void Reseal()
    {
        lock (_replacing)
        {
            _keys.Write([_current.ExportKey()]);
        }
    }

    private void Write(NodeKey key, NodeCertificate certificate, TrustRoots former)
    {
        WriteRoots(TrustRoots.Parse(certificate.Trust.Pem + former.Pem));
        _keys.Write([key.Export(), .. _keys.Read()]);
        _folder.Write(CertificateFile, Encoding.UTF8.GetBytes(certificate.Pem));
        _keys.Write([key.Export()]);
        if (former.Pem != certificate.Trust.Pem)
        {
            WriteRoots(certificate.Trust);
        }
    }

    private static string ReadRoots(NodeDirectory folder)
    {
        try
        {
            return TrustRoots.Parse(Encoding.UTF8.GetString(folder.Read(RootFile) ?? [])).Pem;
        }
        catch (CryptographicException failure)
        {
            throw new CryptographicException($"{RootFile} is missing or damaged, and that of any other node can replace it", failure);
        }
    }

    private void WriteRoots(TrustRoots roots) => _folder.Write(RootFile, Encoding.UTF8.GetBytes(roots.Pem));
}
