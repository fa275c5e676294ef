using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>
/// The TLS certificate with which this manager serves the registry or the web page, issued by the cluster's root CA. It is replaced
/// when half of its lifetime has passed, and when the root or the names change. Thread-safe.
/// </summary>
/// <param name="nodeId">This manager's node ID.</param>
/// <param name="extraNames">Returns the configured names, which add to those of the manager.</param>
public sealed class ManagerCertificate(IObjectStore store, string nodeId, Func<Cluster, IEnumerable<string>?> extraNames, TimeProvider time)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);

    private readonly Lock _gate = new();
    private Issued? _current;

    /// <summary>Returns the TLS options for a new connection.</summary>
    /// <exception cref="CryptographicException">
    /// An external CA holds the root's key, so this manager cannot issue a certificate.
    /// </exception>
    public SslServerAuthenticationOptions Options()
    {
        var cluster = store.View.Cluster ?? throw new NoLeaderException();
        var names = NamesOf(store.View.Nodes.Find(nodeId), extraNames(cluster) ?? []).ToList();
        var issuer = ClusterRoots.IssuingDigest(cluster.RootCa);
        var now = time.GetUtcNow();
        lock (_gate)
        {
            if (_current is null || _current.Issuer != issuer || now >= _current.RenewAt || !_current.Names.SequenceEqual(names))
            {
                _current = new Issued(issuer, names, now + (Lifetime / 2), Issue(cluster.RootCa, names));
            }

            return new SslServerAuthenticationOptions { ServerCertificateContext = _current.Certificate };
        }
    }

    /// <summary>Returns the host names and IP addresses under which clients reach a manager.</summary>
    internal static IEnumerable<string> NamesOf(Node? manager, IEnumerable<string> extra) =>
        new[] { "localhost", "127.0.0.1", "::1", manager?.Description.Hostname ?? "", manager?.Status.Address ?? "" }
            .Concat(extra)
            .Where(name => Uri.CheckHostName(name) != UriHostNameType.Unknown)
            .Distinct(StringComparer.OrdinalIgnoreCase);

    private SslStreamCertificateContext Issue(RootCa root, IEnumerable<string> names)
    {
        using var authority = RootCertificate.Parse(ClusterRoots.Issuing(root), root.Rotation is { } rotation ? rotation.Key : root.Key);
        if (!authority.CanIssue)
        {
            throw new CryptographicException("the key of the root CA is not stored in the cluster, so managers cannot issue certificates");
        }

        // During a root rotation, clients may only trust the old root.
        X509Certificate2Collection intermediates = [];
        if (root.Rotation is { CrossSigned.Length: > 0 } current)
        {
            intermediates.Add(X509Certificate2.CreateFromPem(current.CrossSigned));
        }

        var certificate = authority.IssueServerCertificate("swarm-server", names, Lifetime, time);
        return SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
    }

    private sealed record Issued(
        string Issuer,
        IReadOnlyList<string> Names,
        DateTimeOffset RenewAt,
        SslStreamCertificateContext Certificate
    );
}
