using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Security.Certificates;

/// <summary>The root certificates that a node trusts: one, or two during a root rotation.</summary>
public sealed class TrustRoots
{
    /// <summary>Maximum number of trusted roots. A cluster has at most two.</summary>
    public const int MaxRoots = 4;

    private TrustRoots(ImmutableArray<RootCertificate> roots)
    {
        Roots = roots;
        Pem = string.Concat(roots.Select(root => root.Pem));
    }

    public ImmutableArray<RootCertificate> Roots { get; }

    /// <summary>The PEM of all roots, concatenated.</summary>
    public string Pem { get; }

    /// <exception cref="CryptographicException">The text contains no CA certificate, too many, or other data.</exception>
    public static TrustRoots Parse(string pem)
    {
        var certificates = PemCertificates.Read(pem);
        return certificates.Length is > 0 and <= MaxRoots
            ? new TrustRoots([.. certificates.Select(certificate => RootCertificate.Parse(certificate)).DistinctBy(root => root.Digest)])
            : throw new CryptographicException($"expected 1 to {MaxRoots} root certificates, but got {certificates.Length}");
    }

    /// <summary>
    /// Returns the root that directly signed a certificate, even if it has expired, or <c>null</c> if there is none.
    /// The certificate may still chain to a root through an intermediate.
    /// </summary>
    public RootCertificate? IssuerOf(X509Certificate2 certificate) => Roots.FirstOrDefault(root => root.HasSigned(certificate));
}

/// <summary>Splits a PEM text into its certificates.</summary>
internal static class PemCertificates
{
    private const string Label = "CERTIFICATE";

    internal static ImmutableArray<string> Read(ReadOnlySpan<char> pem)
    {
        var found = ImmutableArray.CreateBuilder<string>();
        while (PemEncoding.TryFind(pem, out var fields))
        {
            if (pem[fields.Label] is Label)
            {
                found.Add(pem[fields.Location].ToString() + "\n");
            }

            pem = pem[fields.Location.End..];
        }

        return found.ToImmutable();
    }
}
