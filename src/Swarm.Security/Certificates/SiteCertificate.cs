using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Swarm.Model;

namespace Swarm.Security.Certificates;

/// <summary>A certificate of the HTTP proxy: a secret with <see cref="Label"/> that contains a chain and its key as PEM.</summary>
/// <param name="Hosts">The DNS names of the first certificate, in lower case.</param>
public sealed record SiteCertificate(
    Secret Secret,
    IReadOnlyList<string> Hosts,
    string Issuer,
    DateTimeOffset NotBefore,
    DateTimeOffset NotAfter
)
{
    public const string Label = CertificateNames.HostLabel;

    /// <summary>The label with the ACME directory that issued the certificate. Certificates of users do not have it.</summary>
    public const string DirectoryLabel = CertificateNames.DirectoryLabel;

    /// <inheritdoc cref="DirectoryLabel"/>
    public string? Directory => Secret.Annotations.Labels.GetValueOrDefault(DirectoryLabel);

    /// <summary>When two thirds of the lifetime have passed, as Let's Encrypt recommends.</summary>
    public DateTimeOffset RenewAt => NotAfter - ((NotAfter - NotBefore) / 3);

    /// <summary>Whether it is from a staging CA, such as those of Let's Encrypt and Google. No client trusts it.</summary>
    public bool IsForTests =>
        Directory is { } url && (url.Contains("staging", StringComparison.Ordinal) || url.Contains(".test-api.", StringComparison.Ordinal));

    public static bool IsLabelled(Secret secret) => secret.Annotations.Labels.ContainsKey(Label);

    /// <summary>Reads the labelled secrets. Leaves out invalid ones, which only older versions accepted.</summary>
    public static List<SiteCertificate> Read(IEnumerable<Secret> secrets) =>
        [.. secrets.Where(IsLabelled).Select(secret => TryRead(secret, out _)).OfType<SiteCertificate>()];

    /// <param name="problem">Why the secret is no certificate, if the result is <c>null</c>.</param>
    public static SiteCertificate? TryRead(Secret secret, out string problem)
    {
        problem = "";
        try
        {
            using var first = Load(secret);
            List<string> hosts =
            [
                .. first
                    .Extensions.OfType<X509SubjectAlternativeNameExtension>()
                    .SelectMany(names => names.EnumerateDnsNames())
                    .Select(host => host.ToLowerInvariant()),
            ];
            if (hosts.Count > 0)
            {
                var issuer = first.GetNameInfo(X509NameType.SimpleName, forIssuer: true);
                return new SiteCertificate(secret, hosts, issuer, first.NotBefore.ToUniversalTime(), first.NotAfter.ToUniversalTime());
            }

            problem = "the certificate has no DNS name in its subject alternative names";
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            problem = "expected PEM with the site's certificate first, then its chain, and its unencrypted private key";
        }

        return null;
    }

    /// <summary>
    /// Returns the certificate to present for a host: a valid one if possible, and of those the last stored. None from ACME is chosen while
    /// one of the user's own is valid and before its last third.
    /// </summary>
    /// <param name="directory">The cluster's CA. Its certificates come before those of other CAs, unless it is one for tests.</param>
    public static SiteCertificate? Best(IEnumerable<SiteCertificate> certificates, string host, DateTimeOffset now, string directory)
    {
        // ACME also renews for services that mount a certificate, which must not take the site from the user's own.
        var fitting = certificates.Where(one => one.Covers(host)).ToList();
        if (fitting.Exists(one => one.Directory is null && one.NotBefore <= now && now < one.RenewAt))
        {
            fitting.RemoveAll(one => one.Directory is not null);
        }

        return fitting.MaxBy(one =>
            (
                one.NotAfter > now,
                one.NotBefore <= now,
                !one.IsForTests,
                (one.Directory ?? directory) == directory,
                one.Secret.Meta.Version,
                one.NotAfter
            )
        );
    }

    public bool Covers(string host) => Hosts.Contains(host) || (SiteAddress.WildcardOf(host) is { } wildcard && Hosts.Contains(wildcard));

    /// <summary>Returns the first certificate with its private key, and the rest of the chain.</summary>
    public (X509Certificate2 Certificate, X509Certificate2Collection Chain) Load()
    {
        X509Certificate2Collection chain = [];
        chain.ImportFromPem(PemOf(Secret));
        chain.RemoveAt(0);
        return (Load(Secret), chain);
    }

    /// <summary>Editors on Windows begin a file with a byte order mark, so joined files have several.</summary>
    private static string PemOf(Secret secret) => Encoding.UTF8.GetString(secret.Data).Replace('\uFEFF', '\n');

    private static X509Certificate2 Load(Secret secret)
    {
        var pem = PemOf(secret);
        return X509Certificate2.CreateFromPem(pem, pem);
    }
}
